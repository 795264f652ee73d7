import type { KubeletInit, NodePlugin, Provisioner } from '../driver-types.ts'
import type { KubernetesApi } from '../kubernetes-api.ts'

/** Comes with `needs: ['csi']`. Each loads its code; its caller stops what it gets. */
export interface CsiOfNode {
  readonly csi: {
    /** Starts the plugin: on each machine with a kubelet. */
    serve(init: KubeletInit): Promise<NodePlugin>
    /** On one full node at a time, as under the lease of an operator. */
    provision(api: KubernetesApi): Promise<Provisioner>
  }
}
