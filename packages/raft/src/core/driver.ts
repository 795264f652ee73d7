/**
 * The logic that every user of a {@link RawNode} needs: ticks, processing each `Ready` in order,
 * applying entries, reads and snapshots. The simulation and real members share it. It uses no
 * promises, timers or clocks: `now` is an argument, and I/O goes through callbacks.
 */
import type { MonotonicMs, Random } from '@mycelium/interface'
import { InvariantError, MembershipChangeError, ProposalDroppedError } from '../errors.ts'
import { startEagerly } from './eager-parts.ts'
import { CommitNotices } from './commit-notices.ts'
import { DiskWatch } from './disk-watch.ts'
import type {
  DriverInit,
  DriverPorts,
  DriverState,
  ProposalOutcome,
  ReadOutcome,
} from './driver-ports.ts'
import { Failover } from './failover.ts'
import type { MemoryStorage } from './memory-storage.ts'
import { ticksToDeliver } from './missed-ticks.ts'
import { Outgoing } from './outgoing.ts'
import { ProposalQueue } from './proposal-queue.ts'
import { isFromLeader } from './raft.ts'
import type { RaftStatus, RawNode } from './raw-node.ts'
import { RUN_ID_BYTES, ReadRounds } from './read-rounds.ts'
import { SnapshotPolicy } from './snapshot-policy.ts'
import type { StateMachine } from './state-machine.ts'
import type {
  Entry,
  EntryId,
  LogIndex,
  Membership,
  MembershipChange,
  Message,
  MessageOf,
  Proposal,
  RaftId,
  Ready,
} from './types.ts'
import { WriteQueue } from './write-queue.ts'

export interface DriverDeps<Result> {
  /** The Raft node. It must use the same `storage`, and nothing else may drive it. */
  readonly node: RawNode
  /** The in-memory copy of the durable log, which the driver keeps up to date. */
  readonly storage: MemoryStorage
  /** The state machine, in its initial state. */
  readonly machine: StateMachine<Result>
  readonly random: Random
  readonly ports: DriverPorts<Result>
}

/** The maximum number of `Ready` batches in one flush. Exceeding it indicates a bug. */
const ROUNDS_MAX = 10_000

/**
 * Drives one Raft member. Input methods update the core. `flush` then executes the resulting work
 * once per event loop turn, so proposals become one append and messages to a member are batched.
 * `apply` passes a limited number of committed entries to the state machine.
 *
 * ```text
 * step | propose | readIndex ... -> flush -> apply, while isApplying -> flush
 * ```
 *
 * Callbacks (ports and `settle`) may only query, propose and read. After an {@link InvariantError}
 * or an error from the state machine, only `end` may be called.
 */
export class RaftDriver<Result> {
  readonly #node: RawNode
  readonly #storage: MemoryStorage
  readonly #machine: StateMachine<Result>
  readonly #ports: DriverPorts<Result>
  readonly #tickMs: MonotonicMs
  readonly #sharesWakeUps: boolean
  readonly #applyCountMax: number
  readonly #outgoing: Outgoing
  readonly notices: CommitNotices = new CommitNotices()
  readonly #proposals: ProposalQueue<Result>
  readonly #reads: ReadRounds
  /** @hidden */
  readonly snapshots: SnapshotPolicy
  readonly #failover: Failover
  readonly #writes: WriteQueue
  readonly #disk: DiskWatch
  readonly #startMs: MonotonicMs
  /** The number of ticks due since the start, including skipped ones. */
  #ticks = 0
  /** The tick at which a leader's append, snapshot or heartbeat last arrived. */
  #ledAt = 0
  #now: MonotonicMs
  #state: DriverState
  /** The batches of committed entries to apply, oldest first, and the position in the first. */
  readonly #committed: (readonly Entry[])[] = []
  #committedAt = 0
  #applied: EntryId
  #membership: Membership
  /** The snapshot that is being saved. */
  #saving: { readonly id: EntryId; readonly membership: Membership; isDone: boolean } | undefined
  #keepFrom: LogIndex = 0
  #isEnded = false

  /**
   * Restores the state machine from the snapshot in `storage`.
   *
   * @throws {RangeError} if a value of `init` is out of range
   */
  constructor(deps: DriverDeps<Result>, now: MonotonicMs, init: DriverInit = {}) {
    const { node, storage, machine, random, ports } = deps
    const { tickMs = 100, applyCountMax = 512, proposalsMax = 65_536 } = init
    for (const [name, value] of Object.entries({ tickMs, applyCountMax, proposalsMax })) {
      if (!Number.isSafeInteger(value) || value < 1) {
        throw new RangeError(`${name} must be an integer of at least 1, got ${value}`)
      }
    }
    this.#node = node
    this.#storage = storage
    this.#machine = machine
    this.#ports = ports
    this.#tickMs = tickMs
    // Two ticks at once must not look like a pause of the process.
    this.#sharesWakeUps = init.sharesWakeUps === true && ticksToDeliver(2, node.config).awake === 2
    this.#applyCountMax = applyCountMax
    this.#startMs = now
    this.#now = now
    const { appendBytesMax, electionTicks, heartbeatTicks } = node.config
    this.#outgoing = new Outgoing(appendBytesMax)
    this.#proposals = new ProposalQueue(node, proposalsMax)
    const own = random.fork('driver')
    this.#reads = new ReadRounds(own.bytes(RUN_ID_BYTES), Math.max(1, electionTicks >> 1))
    this.#failover = new Failover(own, heartbeatTicks * tickMs)
    this.#writes = new WriteQueue(ports)
    this.#disk = new DiskWatch(node)
    const snapshot = storage.snapshot()
    this.snapshots = new SnapshotPolicy(init, snapshot?.data.byteLength ?? 0)
    this.#applied = snapshot?.id ?? { term: 0, index: 0 }
    this.#membership = storage.membership
    const { role, leader, term } = node
    this.#state = { role, leader, term }
    if (snapshot !== undefined) machine.restore(snapshot.data, snapshot.id)
    storage.releaseData()
  }

  get id(): RaftId {
    return this.#node.id
  }

  /** The last entry applied to the state machine. */
  get applied(): EntryId {
    return this.#applied
  }

  /** The membership in effect at {@link applied}. */
  get membership(): Membership {
    return this.#membership
  }

  get state(): DriverState {
    return this.#state
  }

  status(): RaftStatus {
    return this.#node.status()
  }

  /** True while a record or snapshot is being written. */
  get isWriting(): boolean {
    return !this.#writes.isEmpty || this.#saving !== undefined
  }

  /** True while committed entries wait to be applied. */
  get isApplying(): boolean {
    return this.#committed.length > 0
  }

  // ---- time

  /** True while the next tick needs no timer: see `DriverInit.sharesWakeUps`. */
  get skipsTimer(): boolean {
    if (!this.#sharesWakeUps || this.#ledAt !== this.#ticks) return false
    return this.#node.role === 'follower' && this.#node.leader !== undefined
  }

  /** The time at which the driver must run next if no input arrives. */
  get nextDeadline(): MonotonicMs {
    const tickAt = this.#startMs + (this.#ticks + (this.skipsTimer ? 2 : 1)) * this.#tickMs
    return Math.min(tickAt, this.#failover.at ?? Infinity, this.notices.at)
  }

  /** Delivers the elapsed ticks. This precedes every input, which matters after a process pause. */
  advanceTo(now: MonotonicMs): void {
    this.#now = Math.max(now, this.#now)
    const due = Math.floor((this.#now - this.#startMs) / this.#tickMs)
    const elapsed = due - this.#ticks
    const { count, awake } = ticksToDeliver(elapsed, this.#node.config)
    // A pause loses ticks, but not the one that a timer could have delivered before it.
    const skipped = count < elapsed && this.skipsTimer ? 1 : 0
    this.#ticks = due
    for (let tick = 0; tick < count + skipped; tick++) {
      if (tick < awake && this.#writes.isWaiting) this.#disk.waited()
      this.#node.tick()
    }
    // A candidate does not campaign again, because that would discard the votes in flight.
    if (this.#failover.isDue(this.#now) && this.#node.role !== 'candidate') this.#node.campaign()
  }

  // ---- inputs

  step(messages: readonly Message[], now: MonotonicMs): void {
    this.advanceTo(now)
    for (const message of messages) this.#node.step(message)
    if (messages.some(isFromLeader)) this.#ledAt = this.#ticks
    if (this.#node.takeGivenWay()) this.#failover.yielded(now)
  }

  /** Queues a proposal for the next `flush`. `data` must not be empty or be modified later. */
  propose(data: Uint8Array, settle: (outcome: ProposalOutcome<Result>) => void): void {
    this.#propose({ kind: 'normal', data }, settle)
  }

  /** Queues a membership change for the next `flush`. */
  proposeChange(
    change: MembershipChange,
    settle: (outcome: ProposalOutcome<Result>) => void,
  ): void {
    this.#propose({ kind: 'change', change }, settle)
  }

  #propose(proposal: Proposal, settle: (outcome: ProposalOutcome<Result>) => void): void {
    if (!this.#isEnded) return this.#proposals.add(proposal, settle)
    settle({ kind: 'dropped', error: new ProposalDroppedError('not-running') })
  }

  /** Requests a linearizable read. The state machine may be read during `settle('readable')`. */
  readIndex(settle: (outcome: ReadOutcome) => void): void {
    if (this.#isEnded) settle('dropped')
    else this.#reads.ask(settle)
  }

  transferLeadership(to: RaftId, now: MonotonicMs): void {
    this.advanceTo(now)
    this.#node.transferLeadership(to)
  }

  campaign(now: MonotonicMs): void {
    this.advanceTo(now)
    this.#node.campaign()
  }

  forgetLeader(now: MonotonicMs): void {
    this.advanceTo(now)
    this.#node.forgetLeader()
  }

  reportUnreachable(id: RaftId, now: MonotonicMs): void {
    this.advanceTo(now)
    this.#node.reportUnreachable(id)
  }

  reportSnapshot(id: RaftId, result: 'received' | 'lost', now: MonotonicMs): void {
    this.advanceTo(now)
    this.#node.reportSnapshot(id, result)
  }

  /**
   * Reports that the transport lost its connection to a member. If that is the leader, it has
   * probably failed, so this member forgets it and campaigns early. It can win only if the others
   * have lost the leader too. This needs `preVote` and `checkQuorum`, without which it would
   * disrupt them. It is off with lease reads, which rely on a full election timeout.
   */
  peerLost(id: RaftId, now: MonotonicMs): void {
    this.advanceTo(now)
    const node = this.#node
    node.reportUnreachable(id)
    const { preVote, checkQuorum, reads } = node.config
    if (!preVote || !checkQuorum || reads === 'lease') return
    if (node.leader !== id || node.role !== 'follower') return
    node.forgetLeader()
    this.#failover.lost(this.id, id, this.#membership, this.#now)
  }

  /**
   * Persists the commit index and sends it to followers. Call it before `end` on a clean shutdown,
   * so that the next start knows what is committed.
   */
  writeCommit(): void {
    if (this.#isEnded) return
    for (const notice of this.notices.takeAll()) this.#ports.send(notice.to, [notice])
    this.#writes.writeCommit()
  }

  /** Settles all pending proposals and reads, and stops accepting work. */
  end(): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#proposals.end()
    this.#reads.drop()
  }

  // ---- execution

  /** Executes all pending work, except applying entries. */
  flush(now: MonotonicMs): void {
    this.advanceTo(now)
    this.#finishSaving()
    this.#finishWrites()
    this.#proposals.submitBatch()
    this.#pump()
    for (const [to, all] of this.#outgoing.take()) {
      const messages = this.notices.pass(to, all, this.#now)
      if (messages.length > 0) this.#ports.send(to, messages)
    }
    for (const notice of this.notices.take(this.#now)) this.#ports.send(notice.to, [notice])
    // Settle the confirmed reads whose index is already applied.
    this.#reads.applied(this.#applied.index)
    if (this.#isRemoved()) this.#reads.drop()
  }

  /**
   * True if this member was removed, so no leader will answer its reads. A joining member is not
   * listed either, but it hears from a leader.
   */
  #isRemoved(): boolean {
    const { role, config } = this.#node
    if (role === 'leader' || this.#ticks - this.#ledAt < config.electionTicks) return false
    const { voters, votersOutgoing, learners } = this.#membership
    return voters.length > 0 && ![...voters, ...votersOutgoing, ...learners].includes(this.id)
  }

  #pump(): void {
    for (let rounds = 0; ; rounds++) {
      if (rounds > ROUNDS_MAX) throw new InvariantError('the node keeps producing Ready batches')
      this.#noteState()
      this.#beginRead()
      if (!this.#node.hasReady) return
      const ready = this.#node.ready()
      for (const message of ready.messages) this.#emit(message)
      for (const state of ready.readStates) this.#reads.answered(state)
      if (this.#node.config.isAsync) this.#commit(ready)
      this.#writes.add(ready)
      this.#finishWrites()
    }
  }

  #beginRead(): void {
    if (this.#node.leader === undefined) return
    const context = this.#reads.begin(this.#ticks)
    if (context !== undefined) this.#node.readIndex(context)
  }

  #noteState(): void {
    const before = this.#state
    const { role, leader, term } = this.#node
    if (role === before.role && leader === before.leader && term === before.term) return
    const state = { role, leader, term }
    this.#state = state
    if (before.role === 'leader' && (role !== 'leader' || term !== before.term)) {
      this.#proposals.lost()
    }
    if (leader !== before.leader || term !== before.term) this.#reads.lose()
    if (leader !== undefined) this.#failover.found()
    this.#ports.changed(state)
  }

  #emit(message: Message): void {
    if (message.type !== 'snapshot') return this.#outgoing.add(message)
    if (!this.#ports.keepsNoState?.(message.to)) return this.#sendSnapshot(message)
    this.#outgoing.add(message)
    // Reporting it as lost makes the leader resend it if no response arrives.
    this.#node.reportSnapshot(message.to, 'lost')
  }

  /** Sends the live state, which is at least as new as any snapshot on disk and needs no read. */
  #sendSnapshot(message: MessageOf<'snapshot'>): void {
    const snapshot = { id: this.#applied, membership: this.#membership, data: NO_DATA }
    if (snapshot.id.index < message.snapshot.id.index) {
      throw new InvariantError(`applied ${snapshot.id.index} is behind the snapshot`)
    }
    this.#ports.sendSnapshot({ ...message, snapshot }, startEagerly(this.#machine.capture()))
  }

  #finishWrites(): void {
    for (let ready = this.#writes.takeDone(); ready; ready = this.#writes.takeDone()) {
      this.#disk.wrote()
      this.#persisted(ready)
    }
  }

  #persisted(ready: Ready): void {
    const { isAsync } = this.#node.config
    this.#storage.persist(ready)
    if (ready.snapshot !== undefined) {
      const { id, membership, data } = ready.snapshot
      this.#machine.restore(data, id)
      this.#storage.releaseData()
      this.#applied = id
      this.snapshots.begun(data.byteLength)
      this.#ports.restored(id)
      this.#switch(membership)
    }
    if (isAsync) this.#node.persisted(ready.number)
    for (const message of ready.afterPersist) this.#emit(message)
    if (isAsync) return
    if (ready.committed.length > 0) this.#commit(ready)
    else this.#node.advance()
  }

  #commit({ committed }: Ready): void {
    if (committed.length > 0) this.#committed.push(committed)
  }

  #switch(membership: Membership): void {
    this.#membership = membership
    this.#ports.membershipChanged(membership, this.#applied.index)
  }

  // ---- applying

  /** Applies a batch of committed entries. `flush` must follow. */
  apply(now: MonotonicMs): void {
    this.advanceTo(now)
    const { isAsync } = this.#node.config
    for (let count = isAsync ? this.#applyCountMax : Infinity; count > 0; count--) {
      const entry = this.#committed[0]?.[this.#committedAt]
      if (entry === undefined) break
      this.#applyOne(entry)
      this.#committedAt++
      if (this.#committedAt < (this.#committed[0]?.length ?? 0)) continue
      this.#committed.shift()
      this.#committedAt = 0
      // Entries superseded by a snapshot are reported too, to release their byte budget.
      if (isAsync) this.#node.applied(entry.index)
      else this.#node.advance()
    }
    if (isAsync) this.#node.applied(this.#applied.index)
    this.#reads.applied(this.#applied.index)
    this.#saveIfDue()
  }

  #applyOne(entry: Entry): void {
    const { term, index } = entry
    if (index <= this.#applied.index) return // A snapshot already includes it.
    if (index !== this.#applied.index + 1) throw new InvariantError(`${index} is out of order`)
    if (entry.kind === 'change') return this.#applyChange(entry)
    const result = entry.data.byteLength > 0 ? this.#machine.apply(entry) : undefined
    this.#applied = { term, index }
    this.snapshots.applied(entry)
    this.#ports.applied(entry, result)
    this.#proposals.applied(entry, result)
  }

  /** Applies a membership change. All members skip a change that has become invalid. */
  #applyChange(entry: Entry & { readonly kind: 'change' }): void {
    const { term, index } = entry
    let refusal: MembershipChangeError | undefined
    let membership: Membership | undefined
    try {
      membership = this.#node.applyChange(entry)
    } catch (error) {
      if (!(error instanceof MembershipChangeError)) throw error
      refusal = error
    }
    this.#applied = { term, index }
    this.snapshots.applied(entry)
    this.#ports.applied(entry, undefined)
    if (membership !== undefined) this.#switch(membership)
    // Otherwise a restart would use the previous voters, which may be gone for good.
    this.writeCommit()
    this.#proposals.applied(entry, undefined, refusal)
  }

  // ---- snapshots

  #saveIfDue(): void {
    if (this.#saving !== undefined || !this.snapshots.isDue) return
    // An entry may be applied before it is durable: without `isAsync`, or at a leader.
    const id = this.#applied
    if (this.#storage.lastIndex < id.index) return
    const saving = { id, membership: this.#membership, isDone: false }
    this.#saving = saving
    this.#keepFrom = this.snapshots.keepFrom(this.#storage, id.index)
    this.snapshots.begun()
    const parts = this.snapshots.measured(startEagerly(this.#machine.capture()))
    const { membership } = saving
    this.#ports.saveSnapshot({ id, membership, parts }, this.#keepFrom, () => {
      saving.isDone = true
    })
  }

  #finishSaving(): void {
    if (!this.#saving?.isDone) return
    const { id, membership } = this.#saving
    this.#saving = undefined
    this.#storage.keep({ id, membership, data: NO_DATA })
    this.#storage.compact(this.#keepFrom - 1)
  }
}

const NO_DATA = new Uint8Array()
