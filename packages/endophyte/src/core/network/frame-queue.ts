/**
 * Delays the incoming frames for which a checkpoint has no room. It keeps the order within each
 * connection, and lets a small request overtake an upload.
 */
import { flowOf } from './frame-flow.ts'
import { takeFrames } from './frame-stream.ts'

/** Beyond this, frames are dropped. The card takes as much at once, and Linux's window is less. */
export const QUEUED_BYTES_MAX: number = 4 * 2 ** 20
/** What each connection may add to a full checkpoint, and what all of them may add together. */
const OVERTAKING_BYTES = 8_192
const OVERTAKING_BYTES_MAX = 32 * OVERTAKING_BYTES
const LENGTH_BYTES = 4

export class FrameQueue {
  /** The length-prefixed frames of each connection that has some. */
  readonly #queues = new Map<number, Uint8Array[]>()
  #queuedBytes = 0
  /** What each connection has added since the checkpoint was full. */
  readonly #overtaken = new Map<number, number>()
  #overtakenBytes = 0

  get isEmpty(): boolean {
    return this.#queuedBytes === 0
  }

  /**
   * Takes length-prefixed frames, and returns the runs of those that the guest gets now.
   * @param roomBytes - what the checkpoint has room for
   */
  push(frames: Uint8Array, roomBytes: number): readonly Uint8Array[] {
    if (this.isEmpty && roomBytes > 0) return [frames]
    const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
    return takeFrames(frames, (start, end) => {
      const { key } = flowOf(view, start, end)
      const frame = frames.subarray(start - LENGTH_BYTES, end)
      const queue = this.#queues.get(key)
      if (queue === undefined && this.#overtakes(key, frame.length)) return false
      if (this.#queuedBytes + frame.length > QUEUED_BYTES_MAX) return true
      this.#queuedBytes += frame.length
      if (queue) queue.push(frame)
      else this.#queues.set(key, [frame])
      return true
    })
  }

  /** Begins a checkpoint. Returns queued frames for its room, from each connection in turn. */
  release(roomBytes: number): Uint8Array[] {
    this.#overtaken.clear()
    this.#overtakenBytes = 0
    const released: Uint8Array[] = []
    let room = roomBytes
    while (room > 0 && !this.isEmpty) {
      const share = room / this.#queues.size
      for (const [key, queue] of [...this.#queues]) {
        if (room <= 0) break
        let [count, bytes] = [0, 0]
        for (; count < queue.length && bytes < share; count++) bytes += queue[count]?.length ?? 0
        for (const frame of queue.splice(0, count)) released.push(frame)
        room -= bytes
        this.#queuedBytes -= bytes
        // It goes to the end of the line.
        this.#queues.delete(key)
        if (queue.length > 0) this.#queues.set(key, queue)
      }
    }
    return released
  }

  #overtakes(key: number, bytes: number): boolean {
    const own = (this.#overtaken.get(key) ?? 0) + bytes
    if (own > OVERTAKING_BYTES || this.#overtakenBytes + bytes > OVERTAKING_BYTES_MAX) return false
    this.#overtaken.set(key, own)
    this.#overtakenBytes += bytes
    return true
  }
}
