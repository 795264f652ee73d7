import type { MonotonicMs } from '@mycelium/interface'

/** The bandwidth is the maximum of this many samples, so a brief lull does not lower it. */
const SAMPLES = 16
/** The window of the minimum round-trip time. A longer one notices route changes later. */
const ROUND_TRIP_WINDOW_MS = 10_000
/** The weight of a new sample in the smoothed round-trip time (RFC 6298). */
const SMOOTHING = 1 / 8

/** The weight of a new fragment in the smoothed loss rate. */
const LOSS_SMOOTHING = 1 / 64

/** What was handed to a link, and when. */
export interface Sent {
  readonly bytes: number
  readonly sentAt: MonotonicMs
  /** Bytes that had arrived over the link by then. */
  readonly arrivedBefore: number
  /** True if the sender was application-limited, so the rate is only a lower bound. */
  readonly isLimited: boolean
}

/** Estimates a link's bandwidth, round-trip time and loss from acknowledgments. It has no I/O. */
export class LinkGauge {
  #sentBytes = 0
  #arrivedBytes = 0
  /** Samples are application-limited until more than this many bytes have arrived. */
  #limitedUntil = -1
  #smoothedMs: number | undefined
  /** The minimum round-trip times of the current and the previous window. */
  #leastMs = Infinity
  #leastBeforeMs = Infinity
  #windowEndsAt: MonotonicMs = -Infinity
  readonly #rates: number[] = []
  /** The maximum of the rate samples. */
  #bandwidth: number | undefined
  #loss = 0

  /** The smoothed round-trip time including queueing, in milliseconds. */
  get roundTripMs(): number | undefined {
    return this.#smoothedMs
  }

  /** The minimum recent round-trip time, which excludes queueing. */
  get roundTripLeastMs(): number | undefined {
    const least = Math.min(this.#leastMs, this.#leastBeforeMs)
    return least === Infinity ? undefined : least
  }

  /** The bandwidth in bytes per millisecond, measured while there was data to send. */
  get bandwidth(): number | undefined {
    return this.#bandwidth
  }

  /** The fraction of recent fragments that were retransmitted, 0 to 1. */
  get loss(): number {
    return this.#loss
  }

  /** Records that a fragment was retransmitted over another link. */
  lost(): void {
    this.#loss += (1 - this.#loss) * LOSS_SMOOTHING
  }

  /**
   * Records that there is nothing to send, so that light traffic does not look like a slow link.
   */
  idle(): void {
    this.#limitedUntil = this.#sentBytes
  }

  sent(bytes: number, now: MonotonicMs): Sent {
    this.#sentBytes += bytes
    const isLimited = this.#arrivedBytes <= this.#limitedUntil
    return { bytes, sentAt: now, arrivedBefore: this.#arrivedBytes, isLimited }
  }

  /** Records that the peer has acknowledged a fragment, perhaps after a deliberate delay. */
  arrived(sent: Sent, now: MonotonicMs, mayBeDelayed = false): void {
    const { bytes, sentAt, arrivedBefore, isLimited } = sent
    this.#arrivedBytes += bytes
    this.#loss -= this.#loss * LOSS_SMOOTHING
    const elapsedMs = Math.max(now - sentAt, 0.01)
    // A delay can only make a sample too long.
    if (!mayBeDelayed || elapsedMs < (this.#smoothedMs ?? 0)) this.roundTrip(elapsedMs, now)
    const rate = (this.#arrivedBytes - arrivedBefore) / elapsedMs
    if (isLimited && rate <= (this.bandwidth ?? Infinity)) return
    if (this.#rates.push(rate) > SAMPLES) this.#rates.shift()
    this.#bandwidth = Math.max(...this.#rates)
  }

  /** Records a round-trip sample from a ping or a fragment. */
  roundTrip(ms: number, now: MonotonicMs): void {
    if (now >= this.#windowEndsAt) {
      this.#leastBeforeMs = this.#leastMs
      this.#leastMs = Infinity
      this.#windowEndsAt = now + ROUND_TRIP_WINDOW_MS
    }
    this.#leastMs = Math.min(this.#leastMs, ms)
    const before = this.#smoothedMs ?? ms
    this.#smoothedMs = before + (ms - before) * SMOOTHING
  }
}
