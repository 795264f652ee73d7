import { setMaxListeners } from 'node:events'
import type { AbortOptions, Clock, MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { KnownPeer } from './config.ts'
import { ADDRESSES_MAX, CLOCK_ASK_INTERVAL_MS, CLOCK_ASK_TIMEOUT_MS } from './constants.ts'
import { Deadline } from './deadline.ts'

/** The offset of a peer's wall clock from ours. It is only for diagnostics. */
export interface PeerClock {
  readonly peer: NodeId
  /** Negative if the peer's clock is behind. Accurate to a second plus the response time. */
  readonly aheadMs: number
}

interface Reading {
  readonly at: MonotonicMs
  /** Absent while the first reading is pending, or if the peer did not report its time. */
  unixMs?: UnixMs | undefined
}

/** Tracks the clocks of connected peers, and of known peers whose handshakes fail. */
export class PeerClocks {
  /** The protocol ID of the encrypter that starts with libp2p's TLS, if there is one. */
  tlsProtocol: string | undefined
  readonly #clock: Clock
  readonly #readings = new Map<NodeId, Reading>()
  #stopped = new AbortController()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The offsets from our current clock, so that correcting our clock shows at once. */
  get all(): readonly PeerClock[] {
    const offsetMs = this.#clock.unixMs() - this.#clock.now()
    return [...this.#readings].flatMap(([peer, { at, unixMs }]) =>
      unixMs === undefined ? [] : { peer, aheadMs: Math.round(unixMs - at - offsetMs) },
    )
  }

  told(peer: NodeId, unixMs: UnixMs): void {
    this.#readings.set(peer, { at: this.#clock.now(), unixMs })
  }

  forget(peer: NodeId): void {
    this.#readings.delete(peer)
  }

  /** After a failed handshake, reads the peer's clock in case skew is the cause. Never rejects. */
  async dialFailed(known: KnownPeer, error: unknown): Promise<void> {
    if (!isOfHandshake(error)) {
      this.forget(known.peer)
      return
    }
    const at = this.#clock.now()
    const last = this.#readings.get(known.peer)
    if (last !== undefined && at < last.at + CLOCK_ASK_INTERVAL_MS) return
    const reading: Reading = { at, unixMs: last?.unixMs && last.unixMs + at - last.at }
    this.#readings.set(known.peer, reading)
    reading.unixMs = await this.#timeOf(known, {})
  }

  async compare(known: KnownPeer, options: AbortOptions): Promise<PeerClock | undefined> {
    const unixMs = await this.#timeOf(known, options)
    options.signal?.throwIfAborted()
    if (unixMs === undefined) return undefined
    return { peer: known.peer, aheadMs: unixMs - this.#clock.unixMs() }
  }

  stop(): void {
    this.#stopped.abort()
  }

  resume(): void {
    if (this.#stopped.signal.aborted) this.#stopped = new AbortController()
  }

  async #timeOf(known: KnownPeer, options: AbortOptions): Promise<UnixMs | undefined> {
    const protocol = this.tlsProtocol
    if (protocol === undefined) return undefined
    const { readTlsTime } = await import('./tls-time.ts')
    using deadline = new Deadline(this.#clock, CLOCK_ASK_TIMEOUT_MS)
    const answered = new AbortController()
    const ends = [deadline, answered, this.#stopped, options]
    const signal = AbortSignal.any(ends.flatMap((end) => end.signal ?? []))
    setMaxListeners(ADDRESSES_MAX, signal)
    const { peer, addresses } = known
    const times = addresses.map((address) => readTlsTime({ peer, address, protocol, signal }))
    // The dial has already reported why the peer is unreachable.
    const unixMs = await Promise.any(times).catch(() => undefined)
    answered.abort()
    return unixMs
  }
}

function isOfHandshake(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isOfHandshake)
  return error instanceof Error && error.name === 'EncryptionFailedError'
}
