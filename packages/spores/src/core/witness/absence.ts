import type { MonotonicMs } from '@mycelium/interface'
import type { LogIndex } from '@mycelium/raft/core'
import { LEADER_HEAD_START_MS, TICK_GAP_MS_MAX } from '../../constants.ts'
import { DiskStall } from './disk-stall.ts'

/** Messages that arrive this soon after a member's goodbye count as sent before it. */
const GOOD_BYE_MS = 300
/**
 * The silence that is tolerated, in election timeouts. The leader reacts first, so that it keeps
 * leading when only the link is cut.
 */
const LEADER_PATIENCE = 0.5
const OTHERS_PATIENCE = 1.5
/** The same for a peer that responds to heartbeats while its disk stores nothing. */
const STUCK_PATIENCE = 2

/**
 * The failure detector for the other machine of a pair. It counts only time in which this process
 * ran.
 */
export class Absence {
  readonly #electionMs: number
  readonly #disk = new DiskStall()
  #countedAt: MonotonicMs
  #heardAt: MonotonicMs = -Infinity
  #leftAt: MonotonicMs = -Infinity
  /** When probes found the other machine down, if it has been silent since. */
  #downAt: MonotonicMs = Infinity
  #silentMs = 0
  #isLeader = false
  #isReportedOut = false

  constructor({ electionMs }: { readonly electionMs: number }, now: MonotonicMs) {
    this.#electionMs = electionMs
    this.#countedAt = now
  }

  get isAlone(): boolean {
    const patience = this.#isLeader ? LEADER_PATIENCE : OTHERS_PATIENCE
    const isStuck = this.#isReportedOut || this.#disk.ms >= STUCK_PATIENCE * this.#electionMs
    const isDown = this.#countedAt >= this.#downAt + (this.#isLeader ? 0 : LEADER_HEAD_START_MS)
    return isStuck || isDown || this.#silentMs >= patience * this.#electionMs
  }

  heard(now: MonotonicMs): void {
    if (now - this.#leftAt < GOOD_BYE_MS) return
    this.#heardAt = now
    this.#silentMs = 0
    this.#downAt = Infinity
  }

  /** Records whether probes find the other machine down. It takes effect with the next tick. */
  probed(isDown: boolean, now: MonotonicMs): void {
    this.#downAt = isDown ? now : Infinity
  }

  /** Records whether the other machine is known to be of no use: revoked, or with a hung disk. */
  reported(isOut: boolean): void {
    this.#isReportedOut = isOut
  }

  /** Records that the other machine has announced its shutdown. */
  left(now: MonotonicMs): void {
    this.#leftAt = now
    this.#silentMs = Infinity
  }

  /** @param led - at the leader, the other's match index and this node's durable index */
  tick(
    led: { readonly match: LogIndex; readonly durable: LogIndex } | undefined,
    now: MonotonicMs,
  ): void {
    const passedMs = Math.min(now - this.#countedAt, TICK_GAP_MS_MAX)
    this.#silentMs += Math.min(passedMs, now - this.#heardAt)
    this.#disk.tick({ stored: led?.match ?? 0, due: led?.durable ?? 0 }, now)
    this.#isLeader = led !== undefined
    this.#countedAt = now
  }
}
