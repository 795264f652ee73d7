/** What each machine reads of the cluster for itself. */
import type { Cluster, Namespace, NetworkPolicy, Pod, PodNetwork } from '@mycelium/cni'
import type { Offer } from '@mycelium/component'
import { serveInstances } from '@mycelium/endpoints'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { KubernetesClient } from '../client.ts'
import { SPORE_LABEL } from '../constants.ts'
import type { Resource } from '../core/objects.ts'
import { type Machine, prefixOf } from '../core/roster.ts'
import { type EndpointSlice, type Spore, SPORE_PREFIX, sporesOf } from '../core/service-spores.ts'
import type { Followed } from '../follow.ts'
import { followLogged } from '../operator/reconciler.ts'
import { coalesce } from './coalesce.ts'
import type { NodeRoleDeps } from './node-role.ts'

/** One for each service and member that uses it. */
const SPORE_CHANNELS_MAX = 4_096

/** Before the API answers: the ranges alone, by which machines reach each other. */
export function bareCluster(machines: readonly Machine[]): Cluster {
  const ranges = machines.map((one) => {
    const isHub = one.role === 'server' // it has all keys of the cluster anyway
    return { node: one.node as NodeId, podRange: `${prefixOf(one)}0/24`, isHub }
  })
  return { machines: ranges, policies: [], pods: [], namespaces: [] }
}

/** Also while no API answers: a server is a hub all the same, and who has left is no peer. */
export function feedMachines(
  { roster }: NodeRoleDeps,
  network: PodNetwork,
  signal: AbortSignal,
): void {
  const tell = (): void => {
    if (roster.known) void network.setMachines(bareCluster(roster.machines).machines)
  }
  roster.changes.addEventListener('change', tell, { signal })
  tell()
}

/** Tells the network of machines and policies until `signal` aborts. Resolves when it knows all. */
export async function feedNetwork(
  { context: { logger }, roster }: NodeRoleDeps,
  { client, network }: { readonly client: KubernetesClient; readonly network: PodNetwork },
  signal: AbortSignal,
): Promise<void> {
  const told = Promise.withResolvers<void>()
  const follow = <Item extends Resource>(path: string): Followed<Item> => {
    const followed = followLogged<Item>({ client, logger }, path, signal, update)
    void followed.whole.then(update)
    return followed
  }
  /** Followed from the first policy on: all pods are much, and most clusters have none. */
  let subjects: readonly [Followed<Pod>, Followed<Namespace>] | undefined
  const update = coalesce(signal, () => {
    if (!policies.isWhole || !roster.known) return
    if (policies.items.size > 0) subjects ??= [follow('/api/v1/pods'), follow('/api/v1/namespaces')]
    if (subjects?.some(({ isWhole }) => !isWhole)) return
    const cluster = {
      ...bareCluster(roster.machines),
      policies: [...policies.items.values()],
      pods: [...(subjects?.[0].items.values() ?? [])],
      namespaces: [...(subjects?.[1].items.values() ?? [])],
    }
    void network.update(cluster).then(told.resolve)
  })
  const policies = follow<NetworkPolicy>('/apis/networking.k8s.io/v1/networkpolicies')
  roster.changes.addEventListener('change', update, { signal })
  await Promise.race([told.promise, pause(Infinity, signal)])
}

/** Offers the ready pods of this machine, and leads endpoints to them, until `signal` aborts. */
export async function publishSpores(
  { context, machine }: NodeRoleDeps,
  client: KubernetesClient,
  offer: (offers: readonly Offer[]) => void,
  signal: AbortSignal,
): Promise<void> {
  let spores = new Map<string, Spore>()
  const update = coalesce(signal, () => {
    spores = sporesOf(slices.items.values(), { name: machine.name, prefix: prefixOf(machine) })
    offer([...spores].map(([service, { endpoints }]) => ({ service, endpoints })))
  })
  // Kubernetes gives each slice the labels of its Service.
  const selector = encodeURIComponent(`${SPORE_LABEL}=true`)
  const path = `/apis/discovery.k8s.io/v1/endpointslices?labelSelector=${selector}`
  const slices = followLogged<EndpointSlice>({ ...context, client }, path, signal, update)
  await using server = serveInstances(context, {
    purposePrefix: `endpoint/${SPORE_PREFIX}`,
    channelsMax: SPORE_CHANNELS_MAX,
    services: {},
    targetOf: (rest) => {
      const { targets = [] } = spores.get(SPORE_PREFIX + rest) ?? {}
      return targets[context.random.below(targets.length || 1)]
    },
  })
  await server.start()
  await pause(Infinity, signal)
  offer([])
}
