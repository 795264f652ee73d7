/**
 * The network of Kubernetes' pods, through the encrypted links between machines.
 *
 * @packageDocumentation
 */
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
  PodNetworkInit,
  PodNetworkStatus,
  RuntimeInit,
} from './pod-network-types.ts'
