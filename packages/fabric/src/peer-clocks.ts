import { setMaxListeners } from 'node:events'
import type { AbortOptions, Clock, MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { KnownPeer } from './config.ts'
import { ADDRESSES_MAX, CLOCK_ASK_INTERVAL_MS, CLOCK_ASK_TIMEOUT_MS } from './constants.ts'
import { Deadline } from './deadline.ts'

/** How the time of day of a peer differs from ours. For people: nothing is decided by it. */
export interface PeerClock {
  readonly peer: NodeId
  /** Negative: the peer's is behind. Right within a second and the time that its answer took. */
  readonly aheadMs: number
}

interface Reading {
  readonly at: MonotonicMs
  /** Absent: it is being asked, or did not say. */
  unixMs?: UnixMs | undefined
}

/** The clocks of peers that are connected, and of known ones whose handshakes fail. */
export class PeerClocks {
  /** Of the connection encrypter that begins with libp2p's TLS, if there is one. */
  tlsProtocol: string | undefined
  readonly #clock: Clock
  readonly #readings = new Map<NodeId, Reading>()
  #stopped = new AbortController()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Against our clock as it is now: setting it shows at once. */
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

  /** Asks a peer that took the call, in case that clocks are why it failed. Never rejects. */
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
    // Why it cannot be reached, its dial has said.
    const unixMs = await Promise.any(times).catch(() => undefined)
    answered.abort()
    return unixMs
  }
}

function isOfHandshake(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isOfHandshake)
  return error instanceof Error && error.name === 'EncryptionFailedError'
}
