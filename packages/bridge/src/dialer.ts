import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { TlsChannels } from '@mycelium/rhizomorph'
import { type BridgeAddress, checkAddresses, formatBridgeAddress } from './addresses.ts'
import { createDialingChannels, DIALER, LISTENER } from './channels.ts'
import { REDIAL_MS_MAX, REDIAL_MS_MIN } from './constants.ts'
import { BridgeDownError } from './errors.ts'
import type { Direction, Transport, TransportDeps } from './transport.ts'
import { PURPOSES } from './wire.ts'

/** The side that accepted the invitation. It needs no reachable address. */
export interface DialingBridgeInit {
  readonly key: Uint8Array
  /** The addresses of the other side, from `acceptInvitation`. */
  readonly dial: readonly BridgeAddress[]
  /** The fingerprint of the other side's key. */
  readonly peer: string
}

/** Keeps one channel for each direction open to the listening side. */
export class Dialer implements Transport {
  readonly address = undefined
  readonly isInvited = false
  readonly #deps: TransportDeps
  readonly #addresses: string
  readonly #channels: TlsChannels
  readonly #stopping = new AbortController()
  #loops: Promise<unknown> | undefined

  constructor(deps: TransportDeps, { key, dial, peer }: DialingBridgeInit) {
    checkAddresses(dial)
    this.#deps = deps
    this.#addresses = dial.map(formatBridgeAddress).join(', ')
    this.#channels = createDialingChannels(deps.clock, {
      local: DIALER,
      key,
      peer,
      addresses: dial,
    })
  }

  async start(): Promise<void> {
    this.#loops ??= Promise.all([
      this.#keepOpen('out', PURPOSES.toListener),
      this.#keepOpen('in', PURPOSES.toDialer),
    ])
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new BridgeDownError('it was stopped'))
    await this.#channels.stop()
    await this.#loops
  }

  async #keepOpen(direction: Direction, purpose: string): Promise<void> {
    const { clock } = this.#deps
    const { signal } = this.#stopping
    for (let delayMs = REDIAL_MS_MIN; !signal.aborted;) {
      try {
        const channel = await this.#channels.open(LISTENER, purpose, { signal })
        const openedAt = clock.now()
        await this.#deps.use(direction, channel)
        // A peer that ends each channel at once is dialed no more often than one that is down.
        if (clock.now() - openedAt > REDIAL_MS_MAX) delayMs = REDIAL_MS_MIN
      } catch (cause) {
        if (signal.aborted) return
        const why = `no connection to ${this.#addresses} (${messageOf(cause)})`
        this.#deps.onFailed(new BridgeDownError(why, { cause }))
      }
      await pause(delayMs, signal, clock)
      delayMs = Math.min(2 * delayMs, REDIAL_MS_MAX)
    }
  }
}
