/**
 * The state machine of a volume's owner (its lease holder), without I/O. It sequences changes,
 * sends them to the replicas, and acknowledges a change once every replica that a successor could
 * find in sync has it.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { COPIES_MAX } from '../../constants.ts'
import { equalize, scrub } from './equalize.ts'
import { takeOver } from './failover.ts'
import { type Account, type Lent, settle, steadyNodes } from './delegation.ts'
import {
  type Change,
  DONE,
  faultOf,
  isFault,
  overlaps,
  type Query,
  regionsOf,
  type Reply,
} from '../messages.ts'
import { followBacklogs, isSameRecord, nextRecord, verifyMoves } from './next-record.ts'
import {
  type Outcome,
  type OwnerConfig,
  type OwnerEffect,
  OwnerState,
  type Peer,
  type WaitReason,
} from './owner-state.ts'
import { type Procedure, Procedures } from '../procedures.ts'
import { copyOn, isInSync, type Renamed, type VolumeRecord } from '../record.ts'
import { anyEnded, askAll, type Session } from './session.ts'
import { endLaggards, maintainReplica } from './replica-lifecycle.ts'
import { endContinuity, takeSnapshot } from './snapshot.ts'
import { unmark, unmarkQuiet } from './unmark.ts'

/**
 * An operation on the volume. `open` must complete before any other starts. The owner keeps the
 * bytes of a write, so the caller must not reuse them.
 */
export type Operation =
  | Change
  | Query
  | { readonly type: 'open' | 'flush' | 'scrub' | 'close' | 'end-continuity' }
  /** Takes a snapshot. Its id must never have been used before, even by a failed attempt. */
  | { readonly type: 'snapshot'; readonly snapshot: string }
  /** Delegates to the fast path. The `lend` effect comes with the answer or not at all. */
  | { readonly type: 'lend'; readonly loan: number }
  | {
      readonly type: 'move'
      readonly nodes: readonly NodeId[]
      readonly renamed?: Renamed | undefined
    }

export type OwnerInput =
  | { readonly type: 'begin'; readonly id: number; readonly operation: Operation }
  /** Cancels an operation. A change that has no sequence number yet never gets one. */
  | { readonly type: 'cancel'; readonly id: number }
  | { readonly type: 'reply'; readonly session: number; readonly id: number; readonly reply: Reply }
  | { readonly type: 'lost'; readonly session: number }
  | { readonly type: 'returned'; readonly account: Account }
  | { readonly type: 'recorded' | 'tick' }

/** The number of timer ticks in each `slowMs`. */
const TICKS = 20
/** An owner whose timer is late by more than this many ticks has stalled. */
const STALL_TICKS = 2

export class Owner {
  readonly #state: OwnerState
  readonly #procedures = new Procedures()
  readonly #operations = new Map<number, { type: Operation['type']; procedure: Procedure }>()
  readonly #maintenance = new Map<NodeId, Procedure>()
  /** The sessions of replicas that have left the record, until their files are erased. */
  readonly #erasing = new Set<Session>()
  /** The sequence number that all counted replicas have applied. */
  #applied = -1
  #durable = -1
  #proposedAt = 0
  #tickAt = 0
  #waiting: WaitReason | undefined
  /** The loan number under which the replicas have just lent their disks. */
  #loan: number | undefined
  #lent: Lent | undefined

  constructor(config: OwnerConfig, now: MonotonicMs) {
    this.#state = new OwnerState(config)
    this.#state.now = now
    this.#adopt(config.record)
    // This supersedes any update that an earlier owner under the same lease left in flight.
    this.#propose(config.record)
    this.#procedures.add(unmarkQuiet(this.#state))
    this.#procedures.add(this.#keepLogShort())
    this.#procedures.add(verifyMoves(this.#state))
  }

  get record(): VolumeRecord {
    return this.#state.record
  }

  /** The nodes for a delegation, if one is possible once pending reads and writes complete. */
  get steadyNodes(): NodeId[] | undefined {
    const isTaken = [...this.#operations.values()].some(({ type }) => type === 'scrub')
    return isTaken || this.#waiting || this.#erasing.size > 0 ? undefined : steadyNodes(this.#state)
  }

  nextDeadline(): MonotonicMs {
    return this.#tickAt
  }

  step(input: OwnerInput, now: MonotonicMs): OwnerEffect[] {
    const state = this.#state
    state.now = now
    const [lateMs, tickMs] = [now - this.#tickAt, state.config.slowMs / TICKS]
    const isTick = lateMs >= 0
    if (isTick) this.#tickAt = now + tickMs
    if (lateMs > STALL_TICKS * tickMs) state.stalledMs += lateMs
    this.#take(input)
    if (this.#lent) {
      if (input.type !== 'tick' || now >= this.#lent.until) state.emit({ type: 'recall' })
      return state.effects.splice(0)
    }
    endLaggards(state)
    do this.#count()
    while (this.#procedures.turn())
    if (state.proposed === undefined) {
      const next = nextRecord(state)
      if (!isSameRecord(next, state.record)) this.#propose(next)
    }
    if (isTick) this.#report()
    if (this.#loan !== undefined) this.#lendIfIdle(this.#loan)
    return state.effects.splice(0)
  }

  /**
   * Delegates for at most `slowMs`, because marks must be cleared and unreachable replicas retried.
   */
  #lendIfIdle(loan: number): void {
    const state = this.#state
    const nodes = this.steadyNodes
    this.#loan = undefined
    if (!nodes || state.log.bytes > 0 || !state.sessions('current').every((one) => one.isIdle))
      return
    const delegation = { loan, nodes, sizeBytes: state.record.sizeBytes }
    this.#lent = { delegation, until: state.now + state.config.slowMs, stalledMs: state.stalledMs }
    state.emit({ type: 'lend', delegation })
  }

  #take(input: OwnerInput): void {
    switch (input.type) {
      case 'begin': {
        const procedure = this.#answer(input.id, input.operation)
        this.#operations.set(input.id, { type: input.operation.type, procedure })
        return this.#procedures.add(procedure)
      }
      case 'cancel': {
        const procedure = this.#operations.get(input.id)?.procedure
        this.#operations.delete(input.id)
        return procedure && this.#procedures.cancel(procedure)
      }
      case 'reply':
        return this.#session(input.session)?.receive(input.id, input.reply)
      case 'lost':
        return this.#session(input.session)?.end('broken')
      case 'returned':
        if (this.#lent) settle(this.#state, this.#lent, input.account)
        return (this.#lent = undefined)
      case 'recorded':
        return this.#state.proposed && this.#adopt(this.#state.proposed)
      case 'tick':
        return
    }
  }

  #session(id: number): Session | undefined {
    for (const { session } of this.#state.peers.values()) if (session?.id === id) return session
    return [...this.#erasing].find((session) => session.id === id)
  }

  #propose(record: VolumeRecord): void {
    this.#state.proposed = record
    this.#proposedAt = this.#state.now
    this.#state.emit({ type: 'record', record })
  }

  #adopt(record: VolumeRecord): void {
    const state = this.#state
    this.#followRename(record)
    state.record = record
    state.proposed = undefined
    followBacklogs(state)
    for (const [node, maintenance] of this.#maintenance) {
      if (copyOn(record, node)) continue
      const session = state.peers.get(node)?.session
      if (session) this.#procedures.add(this.#erase(session))
      this.#procedures.cancel(maintenance)
      this.#maintenance.delete(node)
      state.peers.delete(node)
    }
    for (const { node, disk, boot, state: was } of record.copies) {
      if (this.#maintenance.has(node)) continue
      const peer: Peer = state.peers.get(node) ?? {
        node,
        disk,
        boot,
        session: undefined,
        applied: -1,
        durable: -1,
        isInLog: false,
        lostRound: 1,
        trouble: was === 'failed' ? was : undefined,
        patienceMs: state.config.slowMs,
      }
      const maintenance = maintainReplica(state, peer)
      state.peers.set(node, peer)
      this.#maintenance.set(node, maintenance)
      this.#procedures.add(maintenance)
    }
  }

  /** What is known of a renamed replica holds for its new id, as after a restart of its node. */
  #followRename(next: VolumeRecord): void {
    const { peers, record } = this.#state
    for (const [at, before] of record.copies.entries()) {
      const [peer, copy] = [peers.get(before.node), next.copies[at]]
      // Any other new entry has no disk yet.
      if (!peer || !copy?.disk || peers.has(copy.node)) continue
      peer.session?.end('broken')
      peers.set(copy.node, { ...peer, node: copy.node, session: undefined })
    }
  }

  /**
   * Erases a removed replica, but only in a session past `hello`. If the node gets a replica again,
   * the new session ends this one. A replica that may be ahead is left to its node.
   */
  *#erase(session: Session): Procedure {
    if (session.phase !== 'greeting' && !(session.mayBeAhead && session.round === 0)) {
      this.#erasing.add(session)
      yield* session.ask({ type: 'erase' })
      this.#erasing.delete(session)
    }
    session.end('broken')
  }

  #count(): void {
    const state = this.#state
    this.#applied = this.#durable = state.log.last
    for (const peer of state.peers.values()) {
      if (!state.isCounted(peer)) {
        peer.isInLog = false
        continue
      }
      if (peer.session?.phase === 'current') {
        peer.applied = (peer.session.firstUnapplied ?? state.log.last + 1) - 1
      }
      // A new disk's confirmations say nothing about the disk that the record still names.
      const copy = copyOn(state.record, peer.node)
      if (isInSync(copy) && copy?.disk !== peer.disk) this.#applied = this.#durable = -1
      this.#applied = Math.min(this.#applied, peer.applied)
      this.#durable = Math.min(this.#durable, peer.durable)
    }
    state.log.forgetUpTo(this.#durable)
  }

  #report(): void {
    const state = this.#state
    const { slowMs } = state.config
    for (const session of this.#erasing) if (session.waitedMs >= slowMs) session.end('broken')
    const needed = [...state.peers.values()].filter((peer) => state.isCounted(peer))
    if (needed.every(({ trouble }) => trouble === 'failed'))
      state.emit({ type: 'ended', fault: 'failed' })
    let reason: WaitReason | undefined
    if (needed.some(({ trouble, session }) => trouble ?? (session?.waitedMs ?? 0) >= slowMs))
      reason = 'copies'
    if (needed.some(({ trouble, session }) => trouble === 'full' || session?.isFull))
      reason = 'full'
    if (state.proposed && state.now - this.#proposedAt >= slowMs) reason = 'record'
    if (reason !== this.#waiting) state.emit({ type: 'waiting', reason })
    this.#waiting = reason
  }

  *#answer(id: number, operation: Operation): Procedure {
    const outcome = (yield* this.#perform(operation)) ?? DONE
    this.#operations.delete(id)
    this.#state.emit({ type: 'answer', id, outcome })
  }

  #perform(operation: Operation): Procedure<Outcome | void> {
    switch (operation.type) {
      case 'open':
        return this.#open()
      case 'write':
      case 'zero':
        return this.#change(operation)
      case 'grow':
        return this.#grow(operation.sizeBytes)
      case 'flush':
        return this.#flush()
      case 'read':
      case 'extents':
      case 'hashes':
        return this.#query(operation)
      case 'lend':
        return this.#borrow(operation.loan)
      case 'snapshot':
        return takeSnapshot(this.#state, operation.snapshot)
      case 'end-continuity':
        return endContinuity(this.#state)
      case 'scrub':
        return this.#scrub()
      case 'move':
        return this.#move(operation.nodes, operation.renamed)
      case 'close':
        return this.#close()
    }
  }

  /** Opens the volume even with too few replicas for writes, so it can be read and get new ones. */
  *#open(): Procedure {
    const state = this.#state
    const isShort = (): boolean =>
      [...state.peers.values()].filter(({ isInLog }) => isInLog).length < state.record.copiesMin
    yield* takeOver(state, () => this.#durable >= 0 || isShort())
  }

  *#change(change: Change): Procedure {
    const state = this.#state
    const { logBytesMax, pieceBytes } = state.config
    state.unadmitted++
    try {
      yield () =>
        state.log.bytes + pieceBytes <= logBytesMax &&
        !state.sessions('joining', 'current').some(({ isCongested }) => isCongested) &&
        (change.type === 'grow' || ![...state.held].some((range) => overlaps(range, change)))
    } finally {
      state.unadmitted--
    }
    const sequence = state.log.add(change)
    if (change.type === 'grow') state.sizeBytes = Math.max(state.sizeBytes, change.sizeBytes)
    else state.noteWrite(change)
    for (const session of state.sessions('joining', 'current')) session.apply(change, sequence)
    yield () => this.#applied >= sequence
  }

  *#flush(): Procedure {
    const sequence = this.#state.log.last
    if (this.#durable < sequence) this.#state.round++
    yield () => this.#durable >= sequence
  }

  /** Grows the replicas first, because a size that their disks refuse must not be recorded. */
  *#grow(sizeBytes: number): Procedure {
    const state = this.#state
    yield* this.#change({ type: 'grow', sizeBytes })
    state.wanted.sizeBytes = Math.max(state.wanted.sizeBytes, sizeBytes)
    yield () => state.record.sizeBytes >= sizeBytes
  }

  *#query(query: Query): Procedure<Reply> {
    const state = this.#state
    for (let repaired: readonly Session[] = [], hasWaited = false; ;) {
      const sources = yield* state.sources()
      const source = sources.find(({ isFull }) => !isFull) ?? sources[0]
      const reply = yield* source.ask(query)
      if (isFault(reply, 'broken')) continue
      if (!isFault(reply, 'damaged')) return reply
      if (sources.every((one) => repaired.includes(one)) && !anyEnded(repaired)) {
        // A disk may corrupt repaired data again, so try every source.
        const replies = yield* askAll(sources, query)
        if (!anyEnded(sources)) return replies.find(({ type }) => type === 'data') ?? reply
      }
      // Reads that hit the same damage share a repair. Wait only once, so endless repairs cannot
      // starve a read.
      const repairs = hasWaited ? [] : [...state.held].filter((range) => overlaps(range, query))
      if (repairs.length > 0) {
        hasWaited = true
        yield () => !repairs.some((range) => state.held.has(range))
        continue
      }
      repaired = yield* state.sources()
      const regions = regionsOf(query, state.config.regionBytes)
      yield* equalize(state, { sources: repaired, isByMajority: true }, regions)
    }
  }

  *#scrub(): Procedure<Outcome> {
    return { type: 'scrubbed', ...(yield* scrub(this.#state)) }
  }

  /**
   * Moves the replicas. Returns `broken` if a later move replaces it, or earlier ones fill the
   * record.
   */
  *#move(nodes: readonly NodeId[], renamed: Renamed | undefined): Procedure<Reply> {
    const state = this.#state
    const present = (state.proposed ?? state.record).copies.map(({ node }) => node)
    if (new Set([...present, ...nodes]).size > 2 * COPIES_MAX) return faultOf('broken')
    state.wanted.nodes = nodes
    state.wanted.renamed = renamed
    const isThere = (): boolean =>
      state.proposed === undefined &&
      state.record.copies.length === nodes.length &&
      nodes.every((node) => state.isConfirmed(node))
    yield () => isThere() || state.wanted.nodes !== nodes
    const reply = isThere() ? DONE : faultOf('broken')
    yield () => this.#erasing.size === 0
    return reply
  }

  *#borrow(loan: number): Procedure {
    yield* this.#flush()
    yield () => this.#state.sessions('current').every(({ isIdle }) => isIdle)
    yield* askAll(this.#state.sessions('current'), { type: 'lend', loan })
    this.#loan = loan
  }

  *#close(): Procedure {
    const state = this.#state
    for (const backlog of state.backlogs.values()) backlog.publish()
    yield* this.#flush()
    yield* unmark(state, ++state.round)
    // A lease cannot be released while its record is being written.
    yield () => state.proposed === undefined && isSameRecord(nextRecord(state), state.record)
  }

  *#keepLogShort(): Procedure {
    const { log, config } = this.#state
    for (;;) {
      yield () => log.bytes >= config.logBytesMax / 2
      yield* this.#flush()
    }
  }
}
