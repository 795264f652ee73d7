/**
 * The loop that every user of a {@link RawNode} needs: it feeds the node its inputs, and processes
 * each `Ready` in order. The simulation and real members share it. It uses no promises, timers or
 * clocks: `now` is an argument, and I/O goes through callbacks.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { InvariantError, ProposalDroppedError } from '../errors.ts'
import { Applier } from './applier.ts'
import { CommitNotices } from './commit-notices.ts'
import { DiskWatch } from './disk-watch.ts'
import type {
  DriverDeps,
  DriverInit,
  DriverPorts,
  DriverState,
  ProposalOutcome,
  ReadOutcome,
} from './driver-ports.ts'
import { Failover } from './failover.ts'
import type { MemoryStorage } from './memory-storage.ts'
import { Outgoing } from './outgoing.ts'
import { ProposalQueue } from './proposal-queue.ts'
import { isFromLeader } from './raft.ts'
import type { RaftStatus, RawNode } from './raw-node.ts'
import { RUN_ID_BYTES, ReadRounds } from './read-rounds.ts'
import { Snapshots } from './snapshots.ts'
import { Ticker } from './ticker.ts'
import type {
  EntryId,
  Membership,
  MembershipChange,
  Message,
  Proposal,
  RaftId,
  Ready,
} from './types.ts'
import { WriteQueue } from './write-queue.ts'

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
  readonly #ports: DriverPorts<Result>
  readonly #outgoing: Outgoing
  readonly notices: CommitNotices = new CommitNotices()
  readonly #proposals: ProposalQueue<Result>
  readonly #reads: ReadRounds
  /** @hidden */
  readonly snapshots: Snapshots
  readonly #failover: Failover
  readonly #writes: WriteQueue
  readonly #disk: DiskWatch
  readonly #ticker: Ticker
  readonly #applier: Applier<Result>
  #state: DriverState
  #isEnded = false

  /**
   * Restores the state machine from the snapshot in `storage`.
   *
   * @throws {RangeError} if a value of `init` is out of range
   */
  constructor(deps: DriverDeps<Result>, now: MonotonicMs, init: DriverInit = {}) {
    const { node, storage, machine, random, ports } = deps
    const { tickMs = 100, applyCountMax = 512, proposalsMax = 65_536, sharesWakeUps = false } = init
    for (const [name, value] of Object.entries({ tickMs, applyCountMax, proposalsMax })) {
      if (!Number.isSafeInteger(value) || value < 1) {
        throw new RangeError(`${name} must be an integer of at least 1, got ${value}`)
      }
    }
    this.#node = node
    this.#storage = storage
    this.#ports = ports
    this.#ticker = new Ticker(node, now, { tickMs, sharesWakeUps })
    const { appendBytesMax, electionTicks, heartbeatTicks } = node.config
    this.#outgoing = new Outgoing(appendBytesMax)
    this.#proposals = new ProposalQueue(node, proposalsMax)
    const own = random.fork('driver')
    this.#reads = new ReadRounds(own.bytes(RUN_ID_BYTES), Math.max(1, electionTicks >> 1))
    this.#failover = new Failover(own, heartbeatTicks * tickMs)
    this.#writes = new WriteQueue(ports)
    this.#disk = new DiskWatch(node)
    this.snapshots = new Snapshots(deps, init)
    const { role, leader, term } = node
    this.#state = { role, leader, term }
    const parts = { snapshots: this.snapshots, proposals: this.#proposals }
    const writeCommit = (): void => this.writeCommit()
    this.#applier = new Applier(
      { node, storage, machine, ports, ...parts, writeCommit },
      applyCountMax,
    )
  }

  get id(): RaftId {
    return this.#node.id
  }

  /** The last entry applied to the state machine. */
  get applied(): EntryId {
    return this.#applier.applied
  }

  /** The membership in effect at {@link applied}. */
  get membership(): Membership {
    return this.#applier.membership
  }

  get state(): DriverState {
    return this.#state
  }

  status(): RaftStatus {
    return this.#node.status()
  }

  /** True while a record or snapshot is being written. */
  get isWriting(): boolean {
    return !this.#writes.isEmpty || this.snapshots.isSaving
  }

  /** True while committed entries wait to be applied. */
  get isApplying(): boolean {
    return this.#applier.hasWork
  }

  // ---- time

  /** True while the next tick needs no timer: see `DriverInit.sharesWakeUps`. */
  get skipsTimer(): boolean {
    return this.#ticker.skipsTimer
  }

  /** The time at which the driver must run next if no input arrives. */
  get nextDeadline(): MonotonicMs {
    return Math.min(this.#ticker.nextAt, this.#failover.at ?? Infinity, this.notices.at)
  }

  /** Delivers the elapsed ticks. This precedes every input, which matters after a process pause. */
  advanceTo(now: MonotonicMs): void {
    const { count, awake } = this.#ticker.advanceTo(now)
    for (let tick = 0; tick < count; tick++) {
      if (tick < awake && this.#writes.isWaiting) this.#disk.waited()
      this.#node.tick()
    }
    // A candidate does not campaign again, because that would discard the votes in flight.
    if (this.#failover.isDue(this.#ticker.now) && this.#node.role !== 'candidate')
      this.#node.campaign()
  }

  // ---- inputs

  step(messages: readonly Message[], now: MonotonicMs): void {
    this.advanceTo(now)
    for (const message of messages) this.#node.step(message)
    if (messages.some(isFromLeader)) this.#ticker.heardLeader()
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
    this.#failover.lost(this.id, id, this.membership, this.#ticker.now)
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
    this.snapshots.finishSaving()
    this.#finishWrites()
    this.#proposals.submitBatch()
    this.#pump()
    for (const [to, all] of this.#outgoing.take()) {
      const messages = this.notices.pass(to, all, this.#ticker.now)
      if (messages.length > 0) this.#ports.send(to, messages)
    }
    for (const notice of this.notices.take(this.#ticker.now)) this.#ports.send(notice.to, [notice])
    // Settle the confirmed reads whose index is already applied.
    this.#reads.applied(this.applied.index)
    if (this.#isRemoved()) this.#reads.drop()
  }

  /**
   * True if this member was removed, so no leader will answer its reads. A joining member is not
   * listed either, but it hears from a leader.
   */
  #isRemoved(): boolean {
    const { role, config } = this.#node
    if (role === 'leader' || this.#ticker.ticksSinceLeader < config.electionTicks) return false
    const { voters, votersOutgoing, learners } = this.membership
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
      if (this.#node.config.isAsync) this.#applier.add(ready.committed)
      this.#writes.add(ready)
      this.#finishWrites()
    }
  }

  #beginRead(): void {
    if (this.#node.leader === undefined) return
    const context = this.#reads.begin(this.#ticker.ticks)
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
    if (!this.#ports.keepsNoState?.(message.to)) {
      return this.snapshots.send(message, this.applied, this.membership)
    }
    this.#outgoing.add(message)
    // Reporting it as lost makes the leader resend it if no response arrives.
    this.#node.reportSnapshot(message.to, 'lost')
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
    if (ready.snapshot !== undefined) this.#applier.restore(ready.snapshot)
    if (isAsync) this.#node.persisted(ready.number)
    for (const message of ready.afterPersist) this.#emit(message)
    if (isAsync) return
    if (ready.committed.length > 0) this.#applier.add(ready.committed)
    else this.#node.advance()
  }

  /** Applies a batch of committed entries. `flush` must follow. */
  apply(now: MonotonicMs): void {
    this.advanceTo(now)
    this.#applier.applyBatch()
    this.#reads.applied(this.applied.index)
    this.snapshots.saveIfDue(this.applied, this.membership)
  }
}
