/** Exchanges the sightings of devices among the full nodes. */
import { jsonCodec } from '@mycelium/component/records'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { DEVICES_MAX } from '../constants.ts'
import type { Sightings } from '../core/sightings.ts'
import type { Context } from './context.ts'

/** How often an unchanged table is sent again, for nodes that have restarted or missed it. */
const REPEAT_MS = 2_000
/** The size limit of a table. A sighting takes up to 160 bytes. */
const MESSAGE_BYTES_MAX = 65_536

const sighting = z.object({
  publicKey: z.string(),
  endpoint: z.string().regex(/^[\d.]{7,15}:\d{1,5}$/),
  handshakeAtMs: z.int(),
  sequence: z.int(),
})
const codec = jsonCodec(z.array(sighting).max(DEVICES_MAX))

export class SightingExchange {
  readonly #context: Context
  readonly #sightings: Sightings
  readonly #transport: MessageTransport
  #sent: Uint8Array = new Uint8Array()
  #repeatsAt = 0

  constructor(context: Context, sightings: Sightings, signal: AbortSignal) {
    this.#context = context
    this.#sightings = sightings
    this.#transport = context.transport('vpn', { messageBytesMax: MESSAGE_BYTES_MAX })
    this.#transport.addEventListener(
      'message',
      ({ detail: { from, message } }) => {
        if (this.#others.includes(from)) sightings.merge(codec.decode(message, '') ?? [])
      },
      { signal },
    )
  }

  /** Sends the table if it has changed or is due. */
  tell(): void {
    const [{ all }, now] = [this.#sightings, this.#context.clock.now()]
    const message = codec.encode(all)
    const isKnown = now < this.#repeatsAt && Buffer.compare(message, this.#sent) === 0
    if (all.length === 0 || isKnown) return
    this.#sent = message
    this.#repeatsAt = now + REPEAT_MS
    for (const node of this.#others) this.#transport.send(node, message)
  }

  get #others(): readonly NodeId[] {
    const { membership } = this.#context
    const { authorities = [] } = membership.status().network ?? {}
    return this.#transport.peers().filter((node) => authorities.includes(node))
  }
}
