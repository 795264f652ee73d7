/** What the component `kubernetes` gets: a key space that no other client reaches. */
import type { AbortOptions } from '@mycelium/interface'

/** For `--etcd-servers`, `--etcd-cafile`, `--etcd-certfile` and `--etcd-keyfile`. */
export interface Datastore {
  /** `https://127.0.0.1:PORT`, the same after a restart of the daemon. */
  readonly url: string
  /** PEM files that only the daemon's user reads; their paths stay the same too. */
  readonly caFile: string
  readonly certFile: string
  readonly keyFile: string
}

/**
 * Only full nodes use it; on others each call rejects `ERR_KV_DENIED`. While the shared state does
 * not answer, calls reject as those of `KeyValueState` do.
 */
export interface KubernetesStore {
  /**
   * Serves the key space of Kubernetes on this node, until `close` or the end of the component.
   * Call it at each start; a second call gives the same. It does not wait for the shared state.
   */
  serve(options?: AbortOptions): Promise<Datastore>
  /** Serves it no longer. The data stays. */
  close(): Promise<void>
  /** A secret of the cluster. No client of `kv` or of the etcd API reads it, nor the API server. */
  secret(name: string, options?: AbortOptions): Promise<Uint8Array | undefined>
  /** Keeps `value`, of at most 1 MiB, unless there is one. Resolves with the one that stands. */
  secretOnce(name: string, value: Uint8Array, options?: AbortOptions): Promise<Uint8Array>
  /** Deletes all keys of Kubernetes, and the secrets, for the whole network. */
  erase(options?: AbortOptions): Promise<void>
}

/** Comes with `needs: ['etcd']`. */
export interface EtcdOfNode {
  readonly kubernetesStore: KubernetesStore
}
