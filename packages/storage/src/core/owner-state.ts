/** What the procedures of an owner share. */
import type { FencingEpoch, MonotonicMs, NodeId } from '@mycelium/interface'
import type { Backlog } from './backlog.ts'
import { type Range, regionsOf, type Reply } from './messages.ts'
import type { Procedure } from './procedures.ts'
import { copyOn, isInSync, type VolumeRecord } from './record.ts'
import type { Session, SessionEffect } from './session.ts'
import { WriteLog } from './write-log.ts'

export interface OwnerConfig {
  /** Its copy is read first. */
  readonly self: NodeId
  readonly epoch: FencingEpoch
  readonly record: VolumeRecord
  /** A failover does not wait for their greeting. */
  readonly away?: readonly NodeId[]
  /** All other times of an owner are multiples of this one. */
  readonly slowMs: number
  readonly blockBytes: number
  readonly chunkBytes: number
  readonly regionBytes: number
  /** No write is longer. */
  readonly pieceBytes: number
  readonly logBytesMax: number
  /** Added to `now`, it gives the time since 1970. Without it, no backlogs are recorded. */
  readonly unixOffsetMs?: number
}

/** `full`: a disk has no room. `copies`: too few answer. `record`: the grantor does not. */
export type WaitReason = 'full' | 'copies' | 'record'

export interface ScrubResult {
  /** Written to copies that were damaged or differed. */
  readonly repairedBytes: number
  /** In blocks that no copy has whole. */
  readonly lostBytes: number
}

export type Outcome = Reply | ({ readonly type: 'scrubbed' } & ScrubResult)

/** See `delegation.ts`. */
export interface Mandate {
  readonly loan: number
  /** Each gets every write; the first is read from. */
  readonly nodes: readonly NodeId[]
  readonly sizeBytes: number
}

export type OwnerEffect =
  | SessionEffect
  /** Each is the last of its step. `returned` follows when the deputy stops, or is recalled. */
  | { readonly type: 'lend'; readonly mandate: Mandate }
  | { readonly type: 'recall' }
  /** To be written into the lease until that succeeds; `recorded` follows. One at a time. */
  | { readonly type: 'record'; readonly record: VolumeRecord }
  | { readonly type: 'answer'; readonly id: number; readonly outcome: Outcome }
  | { readonly type: 'waiting'; readonly reason: WaitReason | undefined }
  | { readonly type: 'damaged'; readonly offset: number }
  /** Final: nothing is answered any more. */
  | { readonly type: 'ended'; readonly fault: 'fenced' | 'failed' }

/** What the owner knows of a copy, across its sessions. */
export interface Peer {
  readonly node: NodeId
  session: Session | undefined
  /** It has confirmed all changes up to this sequence; -1: not even what was there before. */
  applied: number
  durable: number
  /** Those of which `applied` is said. */
  disk: string
  boot: string
  /** All that it lacks is in the log. */
  isInLog: boolean
  /** Whoever answers this round of flushes has outlived it. */
  lostRound: number
  /** How its last session ended. */
  trouble: 'stale' | 'full' | 'failed' | undefined
  patienceMs: number
}

export class OwnerState {
  readonly config: OwnerConfig
  readonly log: WriteLog
  readonly peers: Map<NodeId, Peer> = new Map()
  readonly effects: OwnerEffect[] = []
  /** Copies are being compared there: changes wait. */
  readonly held: Set<Range> = new Set()
  /** Of regions that may be marked, the round of flushes after which they were last written to. */
  readonly touched: Map<number, number> = new Map()
  /** Of the replicas that the record calls behind. */
  readonly backlogs: Map<NodeId, Backlog> = new Map()
  now: MonotonicMs = 0
  /** In the lease for certain. */
  record: VolumeRecord
  /** Perhaps in the lease. */
  proposed: VolumeRecord | undefined
  /** What the record is to say. */
  readonly wanted: { sizeBytes: number; continuity: number; nodes: readonly NodeId[] }
  /** With all growth that copies were sent. */
  sizeBytes: number
  /** When it grows, every current copy flushes. */
  round = 1
  /** The copies that the last owner left were made equal. */
  isRecovered = false
  /** Changes that wait for their number. */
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

  emit(effect: OwnerEffect): void {
    this.effects.push(effect)
  }

  /** A successor may find it in sync. */
  isRecorded({ node }: Pick<Peer, 'node'>): boolean {
    return isInSync(copyOn(this.record, node)) || isInSync(copyOn(this.proposed, node))
  }

  /** The record calls its replica in sync, and the files that the record names have answered. */
  isConfirmed(node: NodeId): boolean {
    const disk = this.peers.get(node)?.session?.disk
    return this.record.copies.some(
      (copy) => copy.node === node && isInSync(copy) && copy.disk === disk,
    )
  }

  /** Answers wait for it. */
  isCounted(peer: Peer): boolean {
    return this.isRecorded(peer) || peer.session?.phase === 'current'
  }

  /** The own one first. */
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

  /** Waits until there is a current copy. */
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
