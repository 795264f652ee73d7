import { type Settings, wholeNumber } from '@mycelium/component'
import { REPLICAS_PER_NODE_MAX } from '../constants.ts'

const shape = {
  /**
   * The most replicas of processes on this node. With 0, it runs none. See
   * docs/how-to/processes.md.
   */
  processReplicas: wholeNumber(0, REPLICAS_PER_NODE_MAX).default(REPLICAS_PER_NODE_MAX),
}

export const PROCESSES_SETTINGS: Settings<typeof shape> = {
  shape,
  sharing: {
    processReplicas: { localBecause: "it is the owner's limit on what others run on a machine" },
  },
}
