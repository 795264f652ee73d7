import type { BulkChannel } from '@mycelium/interface'
import { freeBuffer } from '@mycelium/interface/bytes'
import { FILL_CHUNKS_IN_FLIGHT_MAX } from './constants.ts'

/** Sends fill chunks with a bounded number in flight per channel, and frees their memory. */
export class FillSender {
  /** One promise per message in flight, which resolves when the channel releases it. */
  readonly #underWay = new WeakMap<BulkChannel, Promise<void>[]>()

  /**
   * Sends a chunk, and resolves when the next may be encoded. `message` is emptied once it has been
   * received. Rejects like {@link BulkChannel.send}.
   */
  async send(channel: BulkChannel, message: Uint8Array): Promise<void> {
    const underWay = this.#underWay.get(channel) ?? []
    this.#underWay.set(channel, underWay)
    const { promise, resolve } = Promise.withResolvers<void>()
    underWay.push(promise)
    await channel.send(message, {
      onReleased: () => {
        freeBuffer(message)
        resolve()
      },
    })
    if (underWay.length >= FILL_CHUNKS_IN_FLIGHT_MAX) await underWay.shift()
  }
}
