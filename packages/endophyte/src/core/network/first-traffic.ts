/** Finds in the frames of a guest that boots when it is on the network, and when it answers. */
import { flowOf } from './frame-flow.ts'
import { takeFrames } from './frame-stream.ts'

/** The most connections that are told apart. Later ones are ignored. */
export const FLOWS_MAX = 4_096
/** A guest that answers nobody is no longer watched after this many frames. */
export const FRAMES_MAX = 100_000

/**
 * - `sent`: the guest has sent its first frame
 * - `asked`: a client has tried to reach one of its ports for the first time
 * - `answered`: it has sent a client data for the first time
 */
export type TrafficMilestone = 'sent' | 'asked' | 'answered'

/** Reports each {@link TrafficMilestone} once. A client is whoever sends first on a connection. */
export class FirstTraffic {
  readonly #ownPorts: readonly number[]
  readonly #reached = new Set<TrafficMilestone>()
  /** Whether a client has opened the connection, by its remote port and the guest's port. */
  readonly #isOfClient = new Map<number, boolean>()
  #frameCount = 0

  /** @param ownPorts - the ports whose connections belong to the operator, and not to clients */
  constructor(ownPorts: readonly number[] = []) {
    this.#ownPorts = ownPorts
  }

  /** Examines length-prefixed frames, and returns the milestones that they reach. */
  examine(direction: 'in' | 'out', frames: Uint8Array): TrafficMilestone[] {
    if (this.#reached.has('answered') || this.#frameCount >= FRAMES_MAX) return []
    const before = this.#reached.size
    const isIncoming = direction === 'in'
    if (!isIncoming) this.#reached.add('sent')
    const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
    takeFrames(frames, (start, end) => {
      this.#frameCount++
      const { key, port: to, dataAt } = flowOf(view, start, end)
      if (to === undefined) return true
      const from = Math.floor(key / 2 ** 16) % 2 ** 16
      const [remote, own] = isIncoming ? [from, to] : [to, from]
      const flow = remote * 2 ** 16 + own
      if (!this.#isOfClient.has(flow) && this.#isOfClient.size < FLOWS_MAX) {
        this.#isOfClient.set(flow, isIncoming && !this.#ownPorts.includes(own))
      }
      if (this.#isOfClient.get(flow) !== true) return true
      if (isIncoming) this.#reached.add('asked')
      else if (dataAt !== undefined) this.#reached.add('answered')
      return true
    })
    return [...this.#reached].slice(before)
  }
}
