import type { AbortOptions } from '@mycelium/interface'

/**
 * The writes that a provisioner makes to persistentvolumes, persistentvolumeclaims/status,
 * volumesnapshotcontents and events. A path looks like `/api/v1/persistentvolumes`. Each method
 * rejects if the server refuses the request, except where noted.
 */
export interface KubernetesApi {
  /** Sends a POST to a collection. It also resolves if the name is taken (409). */
  create(path: string, object: object, options: AbortOptions): Promise<unknown>
  /** Sends a PATCH as `application/merge-patch+json`. */
  patch(path: string, patch: object, options: AbortOptions): Promise<unknown>
  /** Sends a DELETE. It also resolves if the object is gone (404). */
  delete(path: string, options: AbortOptions): Promise<unknown>
}
