import type { AbortOptions } from '@mycelium/interface'

/**
 * The writes of a provisioner: to persistentvolumes, persistentvolumeclaims/status and events. A
 * path is as `/api/v1/persistentvolumes`. Each rejects if the server refuses, but for what it says.
 */
export interface KubernetesApi {
  /** POST to a collection. Resolves also if the name is taken (409). */
  create(path: string, object: object, options: AbortOptions): Promise<unknown>
  /** PATCH, as `application/merge-patch+json`. */
  patch(path: string, patch: object, options: AbortOptions): Promise<unknown>
  /** DELETE. Resolves also if it is gone (404). */
  delete(path: string, options: AbortOptions): Promise<unknown>
}
