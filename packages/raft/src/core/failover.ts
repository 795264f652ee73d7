import type { MonotonicMs, Random } from '@mycelium/interface'
import type { Membership, RaftId } from './types.ts'

/** The number of early campaigns. After that, the normal election timeout applies. */
const TRIES_MAX = 4
/**
 * The one-way message delays needed to win: the pre-vote response, the vote request, its response,
 * and the first message as leader.
 */
const ELECTION_HOPS = 4

/**
 * Schedules early elections after the transport has lost the leader, long before the election
 * timeout. Voters campaign in the order of their ids, half a heartbeat apart, with up to a quarter
 * of a heartbeat of jitter. So the first finishes before the second starts. If it cannot win (its
 * log is behind, or others still hear the leader), the second follows soon.
 */
export class Failover {
  readonly #random: Random
  /** The delay between the campaigns of two voters. */
  readonly #slotMs: MonotonicMs
  /** The time in which every voter gets one slot. */
  #roundMs: MonotonicMs = 0
  #at: MonotonicMs | undefined
  #tries = 0
  #lostAt: MonotonicMs = 0

  constructor(random: Random, heartbeatMs: MonotonicMs) {
    this.#random = random
    this.#slotMs = Math.max(2, Math.floor(heartbeatMs / 2))
  }

  /** The time of the next campaign, if one is scheduled. */
  get at(): MonotonicMs | undefined {
    return this.#at
  }

  /** Schedules a campaign after this member has lost and forgotten the leader. */
  lost(self: RaftId, leader: RaftId, membership: Membership, now: MonotonicMs): void {
    const { voters, votersOutgoing } = membership
    const others = [...new Set([...voters, ...votersOutgoing])].filter((id) => id !== leader)
    const rank = others.toSorted().indexOf(self)
    if (rank < 0) return
    this.#tries = 0
    this.#lostAt = now
    this.#roundMs = others.length * this.#slotMs
    this.#at = now + rank * this.#slotMs + this.#random.below(Math.ceil(this.#slotMs / 2))
  }

  /**
   * Postpones the campaign after this member granted a pre-vote to another. All members lost the
   * leader together, so the time since then is about one message delay; winning takes four.
   */
  yielded(now: MonotonicMs): void {
    if (this.#at !== undefined)
      this.#at = now + ELECTION_HOPS * (now - this.#lostAt) + this.#roundMs
  }

  /** Cancels the campaign, because there is a leader again. */
  found(): void {
    this.#at = undefined
  }

  /** Returns true if it is time to campaign, and then schedules the next attempt. */
  isDue(now: MonotonicMs): boolean {
    if (this.#at === undefined || now < this.#at) return false
    this.#tries++
    const again = now + this.#roundMs + this.#random.below(Math.ceil(this.#slotMs / 2))
    this.#at = this.#tries < TRIES_MAX ? again : undefined
    return true
  }
}
