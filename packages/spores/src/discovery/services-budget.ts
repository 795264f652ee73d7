/** The part of a node's entry that its service instances may fill. */
import { encodeCanonical } from '@mycelium/identity'
import type { EntryContent, InstanceEntry } from '../core/discovery/entry.ts'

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

/**
 * Announces as many instances as fit into the node's entry, preferring the first. Unusually long
 * addresses can leave less room than {@link SERVICES_BYTES_MAX}.
 *
 * @returns the instances that are left out
 */
export function announceServices(
  book: { announce(change: Pick<EntryContent, 'services'>): void },
  instances: readonly InstanceEntry[],
): readonly InstanceEntry[] {
  const services: InstanceEntry[] = []
  for (const one of instances) {
    if (servicesBytes([...services, one]) <= SERVICES_BYTES_MAX) services.push(one)
  }
  for (;;) {
    try {
      book.announce({ services })
      return instances.filter((one) => !services.includes(one))
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      if (services.pop() === undefined) return instances
    }
  }
}
