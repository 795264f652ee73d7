/** The state that an owner's procedures share. */
import type { FencingEpoch, MonotonicMs, NodeId } from '@mycelium/interface'
import type { Backlog } from './backlog.ts'
import { type Range, regionsOf, type Reply } from '../messages.ts'
import type { Procedure } from '../procedures.ts'
import { copyOn, isInSync, type Renamed, type VolumeRecord } from '../record.ts'
import type { Session, SessionEffect } from './session.ts'
import { WriteLog } from './write-log.ts'

export interface OwnerConfig {
  /** This node. Reads prefer its replica. */
  readonly self: NodeId
  readonly epoch: FencingEpoch
  readonly record: VolumeRecord
  /** The nodes whose response to `hello` a failover does not wait for. */
  readonly away?: readonly NodeId[]
  /** The replica timeout. All other times of an owner are multiples of it. */
  readonly slowMs: number
  readonly blockBytes: number
  readonly chunkBytes: number
  readonly regionBytes: number
  /** The maximum length of a write. */
  readonly pieceBytes: number
  readonly logBytesMax: number
  /** Added to `now`, it gives the time since 1970. Without it, no backlogs are recorded. */
  readonly unixOffsetMs?: number
}

/**
 * Why writes are blocked: a disk is `full`, too few replicas respond (`copies`), or the lease
 * grantor does not respond (`record`).
 */
export type WaitReason = 'full' | 'copies' | 'record'

/** The result of a scrub. */
export interface ScrubResult {
  /** The bytes written to replicas that were damaged or differed. */
  readonly repairedBytes: number
  /** The bytes in blocks that are damaged on every replica. */
  readonly lostBytes: number
  /** The ids of the snapshots with damage that no replica could repair. Absent if there is none. */
  readonly damagedSnapshots?: readonly string[] | undefined
}

export type Outcome =
  | Reply
  | ({ readonly type: 'scrubbed' } & ScrubResult)
  /** The replicas on these nodes have taken the snapshot. There may be none. */
  | { readonly type: 'taken'; readonly nodes: readonly NodeId[]; readonly sizeBytes: number }
  /** No snapshot was taken, because the replica on this node cannot keep any. */
  | { readonly type: 'unsupported'; readonly node: NodeId }

/** The terms of a delegation to the fast path. See `delegation.ts`. */
export interface Delegation {
  readonly loan: number
  /** The replicas' nodes. Each gets every write, and reads go to the first. */
  readonly nodes: readonly NodeId[]
  readonly sizeBytes: number
}

export type OwnerEffect =
  | SessionEffect
  /**
   * `lend` and `recall` come last in their step. `returned` follows when the fast path stops or is
   * recalled.
   */
  | { readonly type: 'lend'; readonly delegation: Delegation }
  | { readonly type: 'recall' }
  /** Write this record to the lease, retrying until `recorded` can follow. Only one is pending. */
  | { readonly type: 'record'; readonly record: VolumeRecord }
  | { readonly type: 'answer'; readonly id: number; readonly outcome: Outcome }
  | { readonly type: 'waiting'; readonly reason: WaitReason | undefined }
  | { readonly type: 'damaged'; readonly offset: number }
  | { readonly type: 'copying'; readonly node: NodeId; readonly percent: number }
  /** The owner has ended, and answers no more operations. */
  | { readonly type: 'ended'; readonly fault: 'fenced' | 'failed' }

/** What the owner knows about a replica, across its sessions. */
export interface Peer {
  readonly node: NodeId
  session: Session | undefined
  /**
   * The sequence number up to which it has confirmed all changes. -1 means that it has not even
   * confirmed the initial content.
   */
  applied: number
  durable: number
  /** The disk and boot ids to which `applied` refers. */
  disk: string
  boot: string
  /** Whether the log holds everything that the replica lacks. */
  isInLog: boolean
  /** A replica that completes this flush round has outlived this one. */
  lostRound: number
  /** How its last session ended. */
  trouble: 'stale' | 'full' | 'failed' | undefined
  patienceMs: number
  /** The id of the files that it must set aside before it gets a full copy. */
  abandoned?: string | undefined
}

export class OwnerState {
  readonly config: OwnerConfig
  readonly log: WriteLog
  readonly peers: Map<NodeId, Peer> = new Map()
  readonly effects: OwnerEffect[] = []
  /** The ranges in which replicas are being compared. Changes to them wait. */
  readonly held: Set<Range> = new Set()
  /** For each region that may be marked, the flush round after which it was last written. */
  readonly touched: Map<number, number> = new Map()
  /** The backlog of each replica that the record lists as behind. */
  readonly backlogs: Map<NodeId, Backlog> = new Map()
  now: MonotonicMs = 0
  /** The time in which this process did not run, and so could not read a replica's replies. */
  stalledMs = 0
  /** The record that is known to be in the lease. */
  record: VolumeRecord
  /** The record that is being written, and may be in the lease already. */
  proposed: VolumeRecord | undefined
  /** The desired content of the record. */
  readonly wanted: {
    sizeBytes: number
    continuity: number
    nodes: readonly NodeId[]
    renamed?: Renamed | undefined
  }
  /** The volume's size, including all growth that was sent to replicas. */
  sizeBytes: number
  /** The flush round. Incrementing it makes every current replica flush. */
  round = 1
  /** Whether the replicas that the last owner left have been synchronized. */
  isRecovered = false
  /** True during the scrub that precedes the removal of replicas. */
  isVerifying = false
  /** The nodes that were to stay when that scrub began. It is empty once the others have left. */
  verified: readonly NodeId[] = []
  /** The number of changes that wait for a sequence number. */
  unadmitted = 0
  lastSession = 0

  constructor(config: OwnerConfig) {
    const { sizeBytes, continuity, copies } = config.record
    this.config = config
    this.log = new WriteLog(config.blockBytes)
    this.record = config.record
    this.sizeBytes = sizeBytes
    const nodes = copies.filter(({ isLeaving }) => !isLeaving).map(({ node }) => node)
    this.wanted = { sizeBytes, continuity, nodes }
  }

  get runMs(): number {
    return this.now - this.stalledMs
  }

  emit(effect: OwnerEffect): void {
    this.effects.push(effect)
  }

  /** Returns whether a successor could find this replica recorded as in sync. */
  isRecorded({ node }: Pick<Peer, 'node'>): boolean {
    return isInSync(copyOn(this.record, node)) || isInSync(copyOn(this.proposed, node))
  }

  /**
   * Returns whether the node's replica is recorded as in sync and has responded with that disk id.
   */
  isConfirmed(node: NodeId): boolean {
    const disk = this.peers.get(node)?.session?.disk
    return this.record.copies.some(
      (copy) => copy.node === node && isInSync(copy) && copy.disk === disk,
    )
  }

  /** Returns whether writes must wait for this replica. */
  isCounted(peer: Peer): boolean {
    return this.isRecorded(peer) || peer.session?.phase === 'current'
  }

  /** Returns the sessions in these phases, the local one first. */
  sessions(...phases: readonly Session['phase'][]): Session[] {
    const found: Session[] = []
    for (const { session, node } of this.peers.values()) {
      if (session === undefined || !phases.includes(session.phase)) continue
      if (node === this.config.self) found.unshift(session)
      else found.push(session)
    }
    return found
  }

  touch(range: Range): void {
    for (const region of regionsOf(range, this.config.regionBytes)) {
      this.touched.set(region, this.round)
    }
  }

  /** Notes a write of the user, which the replicas that are behind lack. */
  noteWrite(range: Range): void {
    this.touch(range)
    for (const backlog of this.backlogs.values()) backlog.add(range)
  }

  /** Waits until there is a current replica, and returns the sessions of all current ones. */
  *sources(): Procedure<[Session, ...Session[]]> {
    for (;;) {
      const [first, ...others] = this.sessions('current')
      if (first !== undefined) return [first, ...others]
      yield () => this.sessions('current').length > 0
    }
  }

  *pause(ms: number): Procedure {
    const at = this.now + ms
    yield () => this.now >= at
  }
}
