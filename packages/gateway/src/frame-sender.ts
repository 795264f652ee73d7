import type { BulkChannel } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { UNDERWAY_BYTES_MAX } from './constants.ts'

/** Sends messages over a channel without blocking, and drops frames if the channel is congested. */
export class FrameSender {
  readonly #channel: BulkChannel
  #underwayBytes = 0

  constructor(channel: BulkChannel) {
    this.#channel = channel
  }

  /**
   * @param parts - the parts of one message; they must not be modified afterwards
   * @returns false if the message has frames and was dropped because the receiver is too slow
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
      // The channel is closed or completely full. The peer gets the current state when it
      // reconnects.
      this.#channel.abort(errorOf(error))
    })
    return true
  }
}
