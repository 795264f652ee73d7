/**
 * A Kubernetes pod network (CNI plugin) over the encrypted links between machines.
 *
 * @packageDocumentation
 */
import type { Defaulted } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { withClock } from '@mycelium/interface/system'
import type { PodNetwork, PodNetworkDeps, PodNetworkInit } from './pod-network-types.ts'
import { KernelPodNetwork } from './pod-network.ts'

export { CniSystemError } from './errors.ts'
export type {
  Cluster,
  Container,
  ContainerPort,
  Labels,
  LabelSelector,
  Machine,
  Metadata,
  Namespace,
  NetworkPolicy,
  Pod,
  PolicyPeer,
  PolicyPort,
  PolicyRule,
} from './core/cluster.ts'
export type {
  PodNetwork,
  PodNetworkDeps,
  PodNetworkFault,
  PodNetworkInit,
  PodNetworkStatus,
  PodRedirect,
  RuntimeInit,
} from './pod-network-types.ts'

const POD_NETWORK_INIT: Shape<PodNetworkInit> = {
  self: 'string',
  folder: 'string',
  clusterRange: 'string',
  serviceRange: 'string?',
  pluginFolder: 'string?',
  configFolder: 'string?',
}

/**
 * Creates a pod network. From `start` on, it changes the network namespace of this process.
 *
 * @throws {RangeError} if a range is malformed, or `folder` is too long for a socket path
 */
export function createPodNetwork(
  deps: Defaulted<PodNetworkDeps>,
  init: PodNetworkInit,
): PodNetwork {
  checkFactory('createPodNetwork', [deps, { channels: 'object' }], [init, POD_NETWORK_INIT])
  return new KernelPodNetwork(withClock(deps), init)
}
