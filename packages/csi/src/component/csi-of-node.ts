import type { KubeletInit, NodePlugin, Provisioner } from '../driver-types.ts'
import type { KubernetesApi } from '../kubernetes-api.ts'

/**
 * What a component gets with `CSI_SERVICE`. Each method loads its code lazily, and the caller
 * must stop the object that it returns.
 */
export interface CsiOfNode {
  readonly csi: {
    /** Starts the CSI node plugin. Call it on every machine that runs a kubelet. */
    serve(init: KubeletInit): Promise<NodePlugin>
    /** Starts the provisioner. Run it on one full node at a time, for example under a lease. */
    provision(api: KubernetesApi): Promise<Provisioner>
  }
}
