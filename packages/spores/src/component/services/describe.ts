import type { ComponentStatus, Finding, Metric } from '@mycelium/component'
import type { InstanceEntry } from '../../core/discovery/entry.ts'
import { servicePath } from '../../core/discovery/seed-plan.ts'
import { FINDINGS } from '../state/findings.ts'
import type { OwnInstance } from './commands.ts'
import type { ServicesContext } from './context.ts'
import type { ServicesReconciler } from './reconciler.ts'

/** How many services a finding names. */
const NAMED_MAX = 5

/** Describes one instance of this node. */
export function describeInstance(
  { keptPlaces, network, membership }: ServicesContext,
  { local, omitted }: ServicesReconciler,
  { service, name, endpoints, health }: InstanceEntry,
): OwnInstance {
  const isSame = (one: InstanceEntry): boolean => one.service === service && one.name === name
  const registered = local.list().find(isSame)
  const path = `/${network}/${servicePath(service, membership.node)}`
  const witnesses = omitted.some(isSame) ? [] : keptPlaces.all
  return {
    ...{ service, instance: name, endpoints: [...endpoints], health },
    ...(registered?.failure !== undefined && { failure: registered.failure }),
    isRegistered: registered !== undefined,
    // The path comes before the query of an S3 URL.
    seedUrls: witnesses.map(({ record }) => record.url.replace(/\/?(?=\?|$)/, path)),
  }
}

export function statusOf(
  context: ServicesContext,
  { instances }: ServicesReconciler,
  droppedSeedsCount: number,
): ComponentStatus {
  const failing = instances.filter(({ health }) => health === 'failing').length
  const dropped = context.registry()?.droppedCount ?? 0
  const fields = {
    ...(instances.length > 0 && { services: { instances: instances.length, failing } }),
    ...(dropped > 0 && { droppedRegistryRecords: dropped }),
    ...(droppedSeedsCount > 0 && { droppedServiceSeeds: droppedSeedsCount }),
  }
  return { fields }
}

export function findingsOf(
  { omitted }: ServicesReconciler,
  problems: ReadonlyMap<string, string>,
): Finding[] {
  const named = omitted.slice(0, NAMED_MAX).map(({ service }) => service)
  const more = omitted.length > NAMED_MAX ? ` and ${omitted.length - NAMED_MAX} more` : ''
  const services = named.join(', ') + more
  return [
    ...[...problems].map(([what, reason]) => FINDINGS['service-not-restored']({ what, reason })),
    ...(omitted.length > 0 ? [FINDINGS['services-not-gossiped']({ services })] : []),
  ]
}

export function metricsOf(context: ServicesContext): readonly Metric[] {
  return [
    {
      name: 'mycelium_registry_dropped_records',
      type: 'counter',
      help: 'Forged or malformed records of nodes and services in the shared state.',
      values: [{ value: context.registry()?.droppedCount ?? 0 }],
    },
  ]
}
