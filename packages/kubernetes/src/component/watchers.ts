/**
 * Watches the cluster for what each machine needs locally: network policies and service endpoints.
 */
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

/** The maximum number of channels. Each pair of service and client member uses one. */
const SPORE_CHANNELS_MAX = 4_096

/** Returns a cluster with only the pod ranges, which connect machines before the API responds. */
export function bareCluster(machines: readonly Machine[]): Cluster {
  const ranges = machines.map((one) => {
    const isHub = one.role === 'server' // a server has all the cluster's keys anyway
    return { node: one.node as NodeId, podRange: `${prefixOf(one)}0/24`, isHub }
  })
  return { machines: ranges, policies: [], pods: [], namespaces: [] }
}

/**
 * Passes roster changes to the pod network, so that hubs and peers stay current without the API.
 */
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

/**
 * Passes machines and policies to the pod network until `signal` aborts. Resolves after the first
 * complete update.
 */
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
  /**
   * These are watched only once there is a policy: watching all pods is costly, and most clusters
   * have no policy.
   */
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

/**
 * Announces this machine's ready pods, and forwards endpoint traffic to them, until `signal`
 * aborts.
 */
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
