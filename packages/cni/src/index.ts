/**
 * The network of Kubernetes' pods, through the encrypted links between machines.
 *
 * @packageDocumentation
 */
import type { Defaulted } from '@mycelium/interface'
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
  RuntimeInit,
} from './pod-network-types.ts'

/**
 * Changes the network namespace of this process, from `start` on.
 *
 * @throws {RangeError} a range is malformed, or `folder` too long for a socket
 */
export function createPodNetwork(
  deps: Defaulted<PodNetworkDeps>,
  init: PodNetworkInit,
): PodNetwork {
  return new KernelPodNetwork(withClock(deps), init)
}
