import type { PodNetwork, RuntimeInit } from '../pod-network-types.ts'

/** Comes with `needs: ['cni']`. */
export interface CniOfNode {
  readonly cni: {
    /** Loads the code and starts the network, one at a time. Its caller stops it. */
    open(init: RuntimeInit): Promise<PodNetwork>
  }
}
