import type { BulkChannel } from '@mycelium/interface'

/**
 * Finds out when a standby has written the fills that it was sent. A channel only reports that they
 * are in the standby's queue, where a checkpoint would wait behind up to 64 MiB of them.
 */
export class Barriers {
  readonly #message: Uint8Array
  /** The channels whose standbys return barriers, each with the callback of its last one. */
  readonly #channels = new WeakMap<BulkChannel, () => void>()

  /** @param message - an encoded `barrier` */
  constructor(message: Uint8Array) {
    this.#message = message
  }

  /** Notes that the standby on this channel returns barriers. */
  enable(channel: BulkChannel): void {
    this.#channels.set(channel, () => {})
    channel.addEventListener('closed', () => this.returned(channel))
  }

  /**
   * Resolves when the standby has written all fills, or at once if it cannot report that. Calls for
   * one channel must not overlap. Rejects like {@link BulkChannel.send}.
   */
  async pass(channel: BulkChannel): Promise<void> {
    if (!this.#channels.has(channel)) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#channels.set(channel, resolve)
    await channel.send(this.#message)
    await promise
  }

  /** Reports that a barrier has come back. */
  returned(channel: BulkChannel): void {
    this.#channels.get(channel)?.()
  }
}
