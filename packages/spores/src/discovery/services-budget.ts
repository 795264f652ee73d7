/** The part of a node's entry that its service instances may fill. */
import { encodeCanonical } from '@mycelium/identity'
import type { InstanceEntry } from '../core/discovery/entry.ts'

/**
 * The maximum size of the instances in an entry: half of it. The signature and the node's addresses
 * need the rest. The size is fixed, so that a new address never displaces a registered instance.
 */
export const SERVICES_BYTES_MAX = 512

/** Returns the size of these instances in an entry. A probe's result does not change it. */
export function servicesBytes(instances: readonly InstanceEntry[]): number {
  return encodeCanonical(instances.map((one) => [one.service, one.name, one.endpoints, one.health]))
    .length
}

/** Splits instances into those that fit into an entry, preferring the first, and the others. */
export function fitServices(instances: readonly InstanceEntry[]): {
  readonly fitting: readonly InstanceEntry[]
  readonly omitted: readonly InstanceEntry[]
} {
  const fitting: InstanceEntry[] = []
  const omitted: InstanceEntry[] = []
  for (const one of instances) {
    if (servicesBytes([...fitting, one]) <= SERVICES_BYTES_MAX) fitting.push(one)
    else omitted.push(one)
  }
  return { fitting, omitted }
}
