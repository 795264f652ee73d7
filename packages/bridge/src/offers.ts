/** The stream that keeps the other side informed of a side's exports. */
import type { Duplex } from 'node:stream'
import type { Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { OFFERS_BYTES_MAX, OFFERS_INTERVAL_MS } from './constants.ts'
import { BridgeProtocolError } from './errors.ts'
import { type BridgeOffer, decodeOffers, encodeOffers } from './wire.ts'

/** Sends the list of exports. A reader that falls behind gets only the latest. */
export class OfferSender {
  #stream: Duplex | undefined
  #line = encodeOffers([])
  #sentLine: string | undefined

  set(offers: readonly BridgeOffer[]): void {
    this.#line = encodeOffers(offers)
    this.#send()
  }

  /** Sends to this stream from now on, and ends the former one. */
  attach(stream: Duplex): void {
    this.#stream?.destroy()
    this.#stream = stream
    this.#sentLine = undefined
    this.#send()
  }

  #send(): void {
    const stream = this.#stream
    if (stream?.writable !== true || stream.writableLength > 0) return
    if (this.#line === this.#sentLine) return
    this.#sentLine = this.#line
    stream.write(this.#line, () => this.#send())
  }
}

/**
 * Calls `onOffers` with the other side's list as it changes, until `signal` aborts. It never
 * resolves: it rejects with `ERR_BRIDGE_PROTOCOL` or the stream's error.
 */
export async function receiveOffers(
  stream: AsyncIterable<Buffer>,
  init: {
    readonly clock: Clock
    readonly signal: AbortSignal
    onOffers(offers: readonly BridgeOffer[]): void
  },
): Promise<never> {
  let rest = ''
  for await (const chunk of stream) {
    const text = rest + chunk.toString('latin1')
    const end = text.lastIndexOf('\n')
    // Each line replaces those before it, so only the last complete one is read.
    const line = end < 0 ? undefined : text.slice(text.lastIndexOf('\n', end - 1) + 1, end)
    rest = text.slice(end + 1)
    if (Math.max(rest.length, line?.length ?? 0) > OFFERS_BYTES_MAX) {
      throw new BridgeProtocolError(`a list of exports of more than ${OFFERS_BYTES_MAX} bytes`)
    }
    if (line === undefined) continue
    init.onOffers(decodeOffers(line))
    await pause(OFFERS_INTERVAL_MS, init.signal, init.clock)
  }
  throw new BridgeProtocolError('the end of its list of exports')
}
