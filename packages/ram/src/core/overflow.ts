/** The policy for when the replication backlog exceeds the buffer. */

export interface OverflowConfig {
  /** Whether the writer is paused until the buffer has room again. */
  readonly emergencyPause: boolean
  /**
   * With `strict`, output always waits for the standbys. With `best-effort` and no emergency pause,
   * it is released while the buffer is full, so a failover may undo what clients have seen.
   */
  readonly outputCommit: 'strict' | 'best-effort'
}

/**
 * The state of the replication buffer.
 *
 * - `normal`: the buffer has room.
 * - `paused`: the writer is paused until it has.
 * - `degraded`: writing continues, newer versions of pages replace queued ones, and output is
 *   delayed more and more.
 * - `best-effort`: the same, but output is released before a standby has the checkpoint.
 */
export type OverflowState = 'normal' | 'paused' | 'degraded' | 'best-effort'

const FULL_LEVEL = 1
/** The level at which a full buffer has room again. A lower one means longer but rarer pauses. */
const ROOM_LEVEL = 0.8

/** Derives the {@link OverflowState} from the buffer level, with hysteresis. */
export class Overflow {
  #isFull = false

  /** @param level - the backlog as a fraction of the buffer */
  step(level: number, { emergencyPause, outputCommit }: OverflowConfig): OverflowState {
    this.#isFull = this.#isFull ? level > ROOM_LEVEL : level >= FULL_LEVEL
    if (!this.#isFull) return 'normal'
    if (emergencyPause) return 'paused'
    return outputCommit === 'strict' ? 'degraded' : 'best-effort'
  }
}
