import { ENTRIES_MAX } from '../wire.ts'
import { ENTRY_OVERHEAD_BYTES, type LogStorage } from './storage.ts'
import type { LogIndex, Membership } from './types.ts'

/** The storage and settings of a `RawNode`. */
export interface RaftInit {
  readonly storage: LogStorage
  /**
   * The last index that the state machine has applied.
   * @default the index of the snapshot
   */
  readonly appliedIndex?: LogIndex
  /**
   * The membership in effect at `appliedIndex`.
   * @default that of the snapshot
   */
  readonly membership?: Membership
  /**
   * The election timeout, in ticks. It is randomized up to twice this value.
   * @default 10
   */
  readonly electionTicks?: number
  /** Ticks between heartbeats, fewer than `electionTicks`. @default 1 */
  readonly heartbeatTicks?: number
  /**
   * Whether to run a pre-vote before each election.
   * @default true
   */
  readonly preVote?: boolean
  /**
   * Whether a leader steps down after `electionTicks` without a quorum.
   * @default true
   */
  readonly checkQuorum?: boolean
  /**
   * How reads are confirmed. `safe` uses a round of heartbeats for each read. `lease` skips it if a
   * majority has responded recently. That requires `checkQuorum`, the same setting on all members,
   * clock rates within 10 % of each other, and a caller that delivers missed ticks (after a pause)
   * before any other input. A member that has just started then votes for nobody for
   * `electionTicks`.
   * @default 'safe'
   */
  readonly reads?: 'safe' | 'lease'
  /**
   * Whether followers forward proposals to the leader.
   * @default true
   */
  readonly forwardsProposals?: boolean
  /**
   * Whether a leader steps down when it applies its removal as a voter.
   * @default true
   */
  readonly stepsDownOnRemoval?: boolean
  /**
   * The maximum bytes of entries in one append, up to 16 MiB.
   * @default 1 MiB
   */
  readonly appendBytesMax?: number
  /**
   * The maximum bytes of committed entries handed out and not yet applied.
   * @default 16 MiB
   */
  readonly applyingBytesMax?: number
  /**
   * The maximum bytes of uncommitted entries. Further proposals are dropped.
   * @default 64 MiB
   */
  readonly uncommittedBytesMax?: number
  /**
   * The maximum number of appends in flight to one follower.
   * @default 256
   */
  readonly inflightCountMax?: number
  /**
   * The maximum bytes in flight to one follower.
   * @default 16 MiB
   */
  readonly inflightBytesMax?: number
  /**
   * If true, several `Ready` batches may be in progress, and the caller reports on them with
   * `persisted` and `applied`. Otherwise `advance` reports both.
   * @default false
   */
  readonly isAsync?: boolean
  /**
   * With `isAsync`, a leader applies entries that a majority has stored even if its own disk has
   * not stored them yet. It then keeps answering while that disk hangs. Do not use it with a state
   * machine that persists its applied index, which could get ahead of the log. @default false
   */
  readonly leaderAppliesUnstable?: boolean
}

/** A {@link RaftInit} with all defaults filled in. */
export type RaftConfig = Required<RaftInit> & {
  /** The maximum bytes of entries read at once when the log is scanned. */
  readonly scanBytesMax: number
}

const MIB = 2 ** 20
/** The cap on `appendBytesMax`, which keeps an append within the entry limit of a message. */
const APPEND_BYTES_MAX = ENTRIES_MAX * ENTRY_OVERHEAD_BYTES

/**
 * Validates `init` and fills in defaults.
 * @throws {RangeError} if a value is out of range
 */
export function resolveRaftInit(init: RaftInit): RaftConfig {
  const config: RaftConfig = {
    appliedIndex: Math.max(init.storage.snapshot()?.id.index ?? 0, init.storage.firstIndex - 1),
    membership: init.storage.membership,
    electionTicks: 10,
    heartbeatTicks: 1,
    preVote: true,
    checkQuorum: true,
    reads: 'safe',
    forwardsProposals: true,
    stepsDownOnRemoval: true,
    appendBytesMax: MIB,
    applyingBytesMax: 16 * MIB,
    uncommittedBytesMax: 64 * MIB,
    inflightCountMax: 256,
    inflightBytesMax: 16 * MIB,
    isAsync: false,
    leaderAppliesUnstable: false,
    ...init,
    scanBytesMax: 4 * MIB,
  }
  if (config.appendBytesMax > APPEND_BYTES_MAX) {
    throw new RangeError(`appendBytesMax must be at most 16 MiB, got ${config.appendBytesMax}`)
  }
  for (const name of COUNTS) {
    const value = config[name]
    if (!Number.isSafeInteger(value) || value < 1) {
      throw new RangeError(`${name} must be an integer of at least 1, got ${value}`)
    }
  }
  const { heartbeatTicks, electionTicks, reads, checkQuorum, storage, appliedIndex } = config
  const [first, last] = [storage.firstIndex - 1, storage.lastIndex]
  if (!Number.isSafeInteger(appliedIndex) || appliedIndex < first || appliedIndex > last) {
    throw new RangeError(`appliedIndex must be in ${first}..${last}, got ${appliedIndex}`)
  }
  if (electionTicks <= heartbeatTicks) {
    throw new RangeError(`electionTicks must be above ${heartbeatTicks}, got ${electionTicks}`)
  }
  if (reads === 'lease' && !checkQuorum) {
    throw new RangeError('reads must be safe without checkQuorum, got lease')
  }
  return Object.freeze(config)
}

const COUNTS = [
  'electionTicks',
  'heartbeatTicks',
  'appendBytesMax',
  'applyingBytesMax',
  'uncommittedBytesMax',
  'inflightCountMax',
  'inflightBytesMax',
] as const
