/** Address conflict detection (RFC 5227): probes for an address, announces it and defends it. */
import type { MonotonicMs } from '@mycelium/interface'
import { type Arp, arpFrame, type Station } from './ethernet.ts'
import { LENGTH_BYTES } from './frame-batch.ts'

const PROBES = 3
/**
 * The RFC specifies 1 to 2 s, for links that have just come up. This is shorter because clients
 * wait meanwhile.
 */
const PROBE_MS = 300
const SECOND_ANNOUNCEMENT_MS = 2_000
/**
 * The interval of repeated announcements, which are not in the RFC. They correct a switch that has
 * learned the wrong port from a former holder's last frame.
 */
const REMINDER_MS = 10_000
/** The RFC's DEFEND_INTERVAL, MAX_CONFLICTS and RATE_LIMIT_INTERVAL. */
const DEFEND_MS = 10_000
const CONFLICTS_MAX = 10
const RARELY_MS = 60_000
const NOBODY = '0.0.0.0'

/** The state of a claim to an address. `by` is the MAC address of the device that uses it. */
export type ClaimState =
  | { readonly is: 'probing' | 'held' }
  | { readonly is: 'taken'; readonly by: string }

/** The state machine for one address. Its methods return the frame to send, if any. */
export class AddressClaim {
  readonly #self: Station
  #state: ClaimState = { is: 'probing' }
  #probes = 0
  #conflicts = 0
  #defendedAt = -Infinity
  #deadline: MonotonicMs = 0

  /** @param wasHeld - skips the first probes, because another gateway has defended the address */
  constructor(self: Station, wasHeld = false) {
    this.#self = self
    if (wasHeld) this.#probes = PROBES
  }

  get state(): ClaimState {
    return this.#state
  }

  nextDeadline(): MonotonicMs {
    return this.#deadline
  }

  tick(now: MonotonicMs): Uint8Array | undefined {
    if (now < this.#deadline) return undefined
    if (this.#probes < PROBES) {
      this.#probes++
      this.#deadline = now + PROBE_MS
      return this.#request(NOBODY)
    }
    this.#deadline = now + (this.#state.is === 'held' ? REMINDER_MS : SECOND_ANNOUNCEMENT_MS)
    this.#state = { is: 'held' }
    this.#conflicts = 0
    return this.#request(this.#self.address)
  }

  hear({ by, address, isQuestion }: Arp, now: MonotonicMs): Uint8Array | undefined {
    if (by.mac === this.#self.mac) return undefined
    const isClaimed = by.address === this.#self.address
    const isAsked = isQuestion && address === this.#self.address
    if (this.#state.is !== 'held') {
      if (isClaimed || (isAsked && by.address === NOBODY)) this.#yield(by.mac, now)
      return undefined
    }
    if (!isClaimed)
      return isAsked ? arpFrame('reply', this.#self, by).subarray(LENGTH_BYTES) : undefined
    if (now - this.#defendedAt < DEFEND_MS) {
      this.#yield(by.mac, now)
      return undefined
    }
    this.#defendedAt = now
    return this.#request(this.#self.address)
  }

  #yield(by: string, now: MonotonicMs): void {
    this.#state = { is: 'taken', by }
    this.#probes = 0
    this.#deadline = now + (++this.#conflicts < CONFLICTS_MAX ? DEFEND_MS : RARELY_MS)
  }

  #request(address: string): Uint8Array {
    return arpFrame('request', { ...this.#self, address }, this.#self).subarray(LENGTH_BYTES)
  }
}
