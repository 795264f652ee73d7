import type { PodNetwork, RuntimeInit } from '../pod-network-types.ts'

/** The API that a component receives when it declares `CNI_SERVICE`. */
export interface CniOfNode {
  readonly cni: {
    /** Loads and starts the pod network. Only one may run at a time, and the caller stops it. */
    open(init: RuntimeInit): Promise<PodNetwork>
    /** Removes anything that an earlier run left on this machine, without starting the network. */
    remove(init: RuntimeInit): Promise<void>
  }
}
