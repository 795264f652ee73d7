/** Checks that TTL leases never expire early, whoever leads and whatever the clocks say. */
import assert from 'node:assert/strict'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { Coverage } from '@mycelium/simulator'

/** The leader's clock may be 0.5 % fast, and is rounded to milliseconds. */
const FAST_CLOCK = 1.005
const ROUNDING_MS = 2

/** Returns the earliest true time at which a TTL that was requested at `sentAt` may end. */
export function earliestEndOf(sentAt: MonotonicMs, ttlMs: number): MonotonicMs {
  return sentAt + ttlMs / FAST_CLOCK - ROUNDING_MS
}

interface Lease {
  /** The earliest true time at which the lease may expire. */
  until: MonotonicMs
  endedAt: MonotonicMs | undefined
  /** Whether its client revoked it. It may then end at any time. */
  isRevoked: boolean
}

export class TtlJudge {
  readonly #clock: Clock
  readonly #coverage: Coverage
  readonly #leases = new Map<string, Lease>()

  constructor({ clock, coverage }: { readonly clock: Clock; readonly coverage: Coverage }) {
    this.#clock = clock
    this.#coverage = coverage
  }

  #lease(group: string, id: bigint): Lease {
    const key = `${group} ${id}`
    const found = this.#leases.get(key)
    if (found !== undefined) return found
    const lease = { until: 0, endedAt: undefined, isRevoked: false }
    this.#leases.set(key, lease)
    return lease
  }

  /**
   * Records that a client's grant or renewal was confirmed. `sentAt` is the time of the request.
   */
  alive(
    group: string,
    id: bigint,
    { sentAt, ttlMs }: { sentAt: MonotonicMs; ttlMs: number },
  ): void {
    const lease = this.#lease(group, id)
    lease.until = Math.max(lease.until, earliestEndOf(sentAt, ttlMs))
    this.#check(id, lease)
  }

  /** Records that the leader ended the lease. */
  ended(group: string, id: bigint): void {
    const lease = this.#lease(group, id)
    lease.endedAt ??= this.#clock.now()
    this.#coverage.hit('time to live over')
    this.#check(id, lease)
  }

  revoked(group: string, id: bigint): void {
    this.#lease(group, id).isRevoked = true
  }

  #check(id: bigint, { endedAt, until, isRevoked }: Lease): void {
    if (endedAt === undefined || isRevoked) return
    assert.ok(endedAt >= until, `lease ${id} ended at ${endedAt}, promised until ${until}`)
  }
}
