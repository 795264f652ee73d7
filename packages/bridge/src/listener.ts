import type { BulkChannel } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import type { TlsChannels } from '@mycelium/rhizomorph'
import type { BridgeAddress } from './addresses.ts'
import { createListeningChannels, DIALER, INVITEE } from './channels.ts'
import { ANSWER_MS, CHANNELS_PER_SECOND } from './constants.ts'
import { BridgeProtocolError } from './errors.ts'
import { RateLimiter } from './rate-limiter.ts'
import type { Invitation } from './token.ts'
import type { Transport, TransportDeps } from './transport.ts'
import { isFingerprint, PAIRING_RESULTS, type PairingResult, PURPOSES } from './wire.ts'

/** The most pairings at a time. Each holds a channel, and a correct peer needs one. */
const PAIRINGS_MAX = 4

/** The side that made the invitation, after its token was used. */
export interface ListeningBridgeInit {
  readonly key: Uint8Array
  /** The address to listen on. Port 0 picks a free one. */
  readonly listen: BridgeAddress
  /** The fingerprint of the other side's key. */
  readonly peer: string
}

/** The side that made the invitation, before its token is used. */
export interface InvitingBridgeInit extends Omit<ListeningBridgeInit, 'peer'> {
  readonly invitation: Invitation
  /**
   * Stores the other side's fingerprint durably, as the `peer` of later starts. If it rejects, the
   * token stays valid.
   */
  onPaired(fingerprint: string): Promise<void>
}

/** Accepts the channels of the dialing side, and before that, the one use of the token. */
export class Listener implements Transport {
  readonly #deps: TransportDeps
  readonly #init: ListeningBridgeInit | InvitingBridgeInit
  readonly #channels: TlsChannels
  readonly #pairings = new Set<Promise<void>>()
  readonly #decisions = new Serial()
  #peer: string | undefined
  #accepting: Promise<void> | undefined

  constructor(deps: TransportDeps, init: ListeningBridgeInit | InvitingBridgeInit) {
    this.#deps = deps
    this.#init = init
    this.#channels = createListeningChannels(deps.clock, init)
    if ('peer' in init) this.#pin(init.peer)
    else this.#channels.setPeers([{ node: INVITEE, fingerprint: init.invitation.fingerprint }])
  }

  get address(): BridgeAddress | undefined {
    return this.#channels.address
  }

  get isInvited(): boolean {
    return this.#peer === undefined
  }

  async start(): Promise<void> {
    if (this.#accepting !== undefined) return
    this.#accepting = this.#acceptAll()
    await this.#channels.start()
  }

  async stop(): Promise<void> {
    await this.#channels.stop()
    await this.#accepting
    await Promise.all(this.#pairings)
  }

  #pin(fingerprint: string): void {
    this.#channels.setPeers([{ node: DIALER, fingerprint }])
    this.#peer = fingerprint
  }

  async #acceptAll(): Promise<void> {
    const limiter = new RateLimiter(this.#deps.clock, CHANNELS_PER_SECOND)
    for await (const channel of this.#channels.accept('bridge/1/')) {
      this.#take(channel)
      await limiter.take(1)
    }
  }

  #take(channel: BulkChannel): void {
    const { purpose, remote } = channel
    if (purpose === PURPOSES.pair && this.#pairings.size < PAIRINGS_MAX) {
      const pairing = this.#pair(channel).finally(() => this.#pairings.delete(pairing))
      this.#pairings.add(pairing)
    } else if (remote === DIALER && purpose === PURPOSES.toListener) {
      void this.#deps.use('in', channel)
    } else if (remote === DIALER && purpose === PURPOSES.toDialer) {
      void this.#deps.use('out', channel)
    } else {
      channel.abort(new BridgeProtocolError('a channel that is not allowed'))
    }
  }

  async #pair(channel: BulkChannel): Promise<void> {
    const { clock } = this.#deps
    const late = (): void => channel.abort(new Error(`no pairing within ${ANSWER_MS} ms`))
    const cancel = clock.schedule(clock.now() + ANSWER_MS, late)
    try {
      const { value } = await channel.receive().next()
      const fingerprint = Buffer.from(value?.bytes ?? []).toString('latin1')
      if (!isFingerprint(fingerprint)) throw new BridgeProtocolError('a malformed fingerprint')
      const result = await this.#decisions.run(() => this.#decide(fingerprint))
      await channel.send(Uint8Array.of(PAIRING_RESULTS.indexOf(result)))
      await channel.close()
    } catch (error) {
      channel.abort(errorOf(error))
    } finally {
      cancel()
    }
  }

  async #decide(fingerprint: string): Promise<PairingResult> {
    const init = this.#init
    if (this.#peer !== undefined || 'peer' in init) {
      return fingerprint === this.#peer ? 'paired' : 'used'
    }
    if (this.#deps.clock.unixMs() >= init.invitation.expiresAt) return 'expired'
    // The token must be worthless afterwards, so its own key cannot become the lasting one.
    if (fingerprint === init.invitation.fingerprint) return 'failed'
    try {
      await init.onPaired(fingerprint)
    } catch (error) {
      this.#deps.logger?.log('warn', 'bridge-pairing-failed', { error })
      return 'failed'
    }
    this.#pin(fingerprint)
    this.#deps.onPaired()
    return 'paired'
  }
}
