import type { PodNetwork, RuntimeInit } from '../pod-network-types.ts'

/** Comes with `needs: ['cni']`. */
export interface CniOfNode {
  readonly cni: {
    /** Loads the code and starts the network, one at a time. Its caller stops it. */
    open(init: RuntimeInit): Promise<PodNetwork>
    /** Removes what an earlier run has left on this machine, if anything, without starting. */
    remove(init: RuntimeInit): Promise<void>
  }
}
