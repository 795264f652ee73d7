/** Exchanges the sightings of devices among the full nodes. */
import { isFullNode } from '@mycelium/component'
import { PeerMessage } from '@mycelium/component/peers'
import * as z from 'zod'
import { DEVICES_MAX } from '../constants.ts'
import type { Sightings } from '../core/sightings.ts'
import type { Context } from './context.ts'

/** How often an unchanged table is sent again, for nodes that have restarted or missed it. */
const REPEAT_MS = 2_000

const sighting = z.object({
  publicKey: z.string(),
  endpoint: z.string().regex(/^[\d.]{7,15}:\d{1,5}$/),
  handshakeAtMs: z.int(),
  sequence: z.int(),
})

export const SIGHTINGS = new PeerMessage({
  name: 'vpn',
  summary: 'report where the devices of the VPN are',
  callers: 'full-nodes',
  message: z.array(sighting).max(DEVICES_MAX).readonly(),
  // A sighting takes up to 160 bytes.
  limits: { messageBytesMax: 65_536 },
})

export class SightingExchange {
  readonly #context: Context
  readonly #sightings: Sightings
  #sent = ''
  #repeatsAt = 0

  constructor(context: Context, sightings: Sightings, signal: AbortSignal) {
    this.#context = context
    this.#sightings = sightings
    SIGHTINGS.listen(context, (all) => sightings.merge(all), { signal })
  }

  /** Sends the table if it has changed or is due. */
  tell(): void {
    const [{ all }, now] = [this.#sightings, this.#context.clock.now()]
    const text = JSON.stringify(all)
    const isKnown = now < this.#repeatsAt && text === this.#sent
    if (all.length === 0 || isKnown || !isFullNode(this.#context)) return
    this.#sent = text
    this.#repeatsAt = now + REPEAT_MS
    SIGHTINGS.send(this.#context, all)
  }
}
