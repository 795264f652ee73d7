/** The API for the `kubernetes` component: a key space that no other client can reach. */
import type { AbortOptions } from '@mycelium/interface'

/** The values for `--etcd-servers`, `--etcd-cafile`, `--etcd-certfile` and `--etcd-keyfile`. */
export interface Datastore {
  /** The URL, `https://127.0.0.1:PORT`. It stays the same when the daemon restarts. */
  readonly url: string
  /** This and the next two are PEM files at stable paths, readable only by the daemon's user. */
  readonly caFile: string
  readonly certFile: string
  readonly keyFile: string
}

/**
 * The datastore of Kubernetes. On a node that is not a full node, calls reject with
 * `ERR_KV_DENIED`. While the shared state is unavailable, they reject as those of `KeyValueState`
 * do.
 */
export interface KubernetesStore {
  /**
   * Serves the Kubernetes key space on this node until `close` or the component's end. Call it at
   * each start; it is idempotent. It does not wait for the shared state.
   */
  serve(options?: AbortOptions): Promise<Datastore>
  /** Stops serving. The data is kept. */
  close(): Promise<void>
  /**
   * Reads a cluster secret. Neither `kv` clients, etcd clients nor the API server can read these.
   */
  secret(name: string, options?: AbortOptions): Promise<Uint8Array | undefined>
  /** Stores a secret of at most 1 MiB unless it exists, and resolves with the stored value. */
  secretOnce(name: string, value: Uint8Array, options?: AbortOptions): Promise<Uint8Array>
  /** Deletes all keys of Kubernetes, and the secrets, for the whole network. */
  erase(options?: AbortOptions): Promise<void>
}

/** The API that a component receives when it declares `ETCD_SERVICE`. */
export interface EtcdOfNode {
  readonly kubernetesStore: KubernetesStore
}
