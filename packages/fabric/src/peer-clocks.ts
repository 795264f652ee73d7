import { setMaxListeners } from 'node:events'
import type { AbortOptions, Clock, MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { KnownPeer } from './config.ts'
import { ADDRESSES_MAX, CLOCK_ASK_INTERVAL_MS, CLOCK_ASK_TIMEOUT_MS } from './constants.ts'
import { boundsOf, type ClockBounds, narrowed, offsetOf } from './core/clock-bounds.ts'
import { Deadline } from './deadline.ts'

/** The offset of a peer's wall clock from ours. It is only for diagnostics. */
export interface PeerClock {
  readonly peer: NodeId
  /** Negative if the peer's clock is behind. */
  readonly aheadMs: number
  /** The most by which `aheadMs` can be wrong. It grows with the peer's response time. */
  readonly errorMs?: number
}

/** A certificate gives its time in whole seconds. */
const TLS_STEP_MS = 1_000

interface Reading {
  readonly at: MonotonicMs
  /** Absent while the first reading is pending, or if the peer did not report its time. */
  bounds?: ClockBounds | undefined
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
    return [...this.#readings].flatMap(([peer, { bounds }]) =>
      bounds === undefined ? [] : this.#compared(peer, bounds),
    )
  }

  /** Records the time that a peer has just given in answer to a request sent at `askedAt`. */
  told(peer: NodeId, unixMs: UnixMs, askedAt: MonotonicMs): void {
    const at = this.#clock.now()
    const measured = boundsOf({ unixMs, stepMs: 1, askedAt, at })
    this.#readings.set(peer, { at, bounds: narrowed(measured, this.#readings.get(peer)?.bounds) })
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
    const reading: Reading = { at, bounds: last?.bounds }
    this.#readings.set(known.peer, reading)
    reading.bounds = await this.#timeOf(known, {})
  }

  async compare(known: KnownPeer, options: AbortOptions): Promise<PeerClock | undefined> {
    const bounds = await this.#timeOf(known, options)
    options.signal?.throwIfAborted()
    return bounds && this.#compared(known.peer, bounds)
  }

  stop(): void {
    this.#stopped.abort()
  }

  resume(): void {
    if (this.#stopped.signal.aborted) this.#stopped = new AbortController()
  }

  #compared(peer: NodeId, bounds: ClockBounds): PeerClock {
    return { peer, ...offsetOf(bounds, this.#clock.unixMs() - this.#clock.now()) }
  }

  async #timeOf(known: KnownPeer, options: AbortOptions): Promise<ClockBounds | undefined> {
    const protocol = this.tlsProtocol
    if (protocol === undefined) return undefined
    const { readTlsTime } = await import('./tls-time.ts')
    using deadline = new Deadline(this.#clock, CLOCK_ASK_TIMEOUT_MS)
    const answered = new AbortController()
    const ends = [deadline, answered, this.#stopped, options]
    const signal = AbortSignal.any(ends.flatMap((end) => end.signal ?? []))
    setMaxListeners(ADDRESSES_MAX, signal)
    const { peer, addresses } = known
    const askedAt = this.#clock.now()
    const times = addresses.map((address) => readTlsTime({ peer, address, protocol, signal }))
    // The dial has already reported why the peer is unreachable.
    const unixMs = await Promise.any(times).catch(() => undefined)
    answered.abort()
    if (unixMs === undefined) return undefined
    return boundsOf({ unixMs, stepMs: TLS_STEP_MS, askedAt, at: this.#clock.now() })
  }
}

function isOfHandshake(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isOfHandshake)
  return error instanceof Error && error.name === 'EncryptionFailedError'
}
