import type { BulkChannel } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { UNDERWAY_BYTES_MAX } from './constants.ts'

/** Sends over a channel without ever waiting for it. */
export class FrameSender {
  readonly #channel: BulkChannel
  #underwayBytes = 0

  constructor(channel: BulkChannel) {
    this.#channel = channel
  }

  /**
   * @param parts - of one message; they must not change any more
   * @returns false: the message has frames and was not sent, since the other end is too slow
   */
  send(parts: readonly Uint8Array[], hasFrames: boolean): boolean {
    const bytes = parts.reduce((sum, { length }) => sum + length, 0)
    if (hasFrames && this.#underwayBytes + bytes > UNDERWAY_BYTES_MAX) {
      return false
    }
    this.#underwayBytes += bytes
    const onReleased = (): void => {
      this.#underwayBytes -= bytes
    }
    this.#channel.send(parts, { onReleased }).catch((error: unknown) => {
      // It is over already, or so full that not even this fits. Whoever returns is told all anew.
      this.#channel.abort(errorOf(error))
    })
    return true
  }
}
