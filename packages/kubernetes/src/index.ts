/**
 * A small Kubernetes API client, and the operator of `EndomyceteService`.
 *
 * @packageDocumentation
 */
export {
  type ClientInit,
  createKubernetesClient,
  type KubernetesClient,
  type RequestOptions,
} from './client.ts'
export { DEFINITIONS } from './core/definitions.ts'
export type { KubernetesObject, Metadata, OwnerReference, Resource } from './core/objects.ts'
export { KubernetesRefusedError, KubernetesUnreachableError } from './errors.ts'
export { follow, type Followed, type FollowInit } from './follow.ts'
export {
  tendEndomycetes,
  /** The same as {@link tendEndomycetes}, under its ordinary name. */
  tendEndomycetes as reconcileEndomycetes,
} from './operator/endomycetes.ts'
export type { OperatorDeps } from './operator/reconciler.ts'
