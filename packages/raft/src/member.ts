/** The I/O shell of a member, which connects a {@link RaftDriver} to clock, disk and network. */
import { addAbortListener } from 'node:events'
import type { AbortOptions, Defaulted, Logger, NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, checkFields, givenOptions } from '@mycelium/interface/arguments'
import { TypedTarget } from '@mycelium/interface/events'
import { Alarm, withClockAndRandom } from '@mycelium/interface/system'
import { RaftDriver } from './core/driver.ts'
import type { DriverPorts, DriverState, ProposalOutcome, ReadOutcome } from './core/driver-ports.ts'
import { type RaftStatus, RawNode } from './core/raw-node.ts'
import { successorOf } from './core/successor.ts'
import { durableEnd, WitnessRelay } from './core/witness-relay.ts'
import type { EntryId, MembershipChange, Message, RaftId, Snapshot } from './core/types.ts'
import { ProposalDroppedError, ProposalUnknownError, ReadDroppedError } from './errors.ts'
import { checkProposal, type MemberConfig, resolveMemberInit } from './member-config.ts'
import type {
  RaftMember,
  RaftMemberDeps,
  RaftMemberEvents,
  RaftMemberInit,
  RaftMemberStats,
  RaftObserver,
} from './member-types.ts'
import { PeerInbox } from './peer-inbox.ts'
import { nodeOf, PeerLinks } from './peer-link.ts'

const SILENT: Logger = { log: () => {} }
const STOPPED_STATE: DriverState = { role: 'follower', leader: undefined, term: 0 }

/**
 * Creates a Raft member.
 * @throws {RangeError} if a value of `init` is out of range
 */
export function createRaftMember<Result>(
  deps: Defaulted<RaftMemberDeps<Result>>,
  init: RaftMemberInit,
): RaftMember<Result> {
  const config = resolveMemberInit(deps, init)
  return new Member(withClockAndRandom(deps), config)
}

type Action<Result> = (driver: RaftDriver<Result>, now: number) => void

class Member<Result> extends TypedTarget<RaftMemberEvents> implements RaftMember<Result> {
  readonly id: RaftId
  readonly #deps: RaftMemberDeps<Result>
  readonly #config: MemberConfig
  readonly #logger: Logger
  readonly #inbox: PeerInbox
  readonly #links: PeerLinks
  readonly #relay: WitnessRelay | undefined
  readonly #observers = new Set<{ readonly observer: RaftObserver<Result> }>()
  /** Aborts when the member ends, which removes its listeners. */
  readonly #lifetime = new AbortController()
  readonly #failure = new AbortController()
  /** The driver, while the member is running. */
  #driver: RaftDriver<Result> | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined
  /** The input received since the last turn. */
  #incoming: Message[] = []
  #actions: Action<Result>[] = []
  /** The events to emit at the end of this turn. */
  #events: (() => void)[] = []
  #isTurnDue = false
  /** True if a record was written in this turn. */
  #hasWritten = false
  #isApplyDeferred = false
  readonly #alarm: Alarm
  #turns = 0
  #droppedMessages = 0
  #snapshotsTaken = 0
  #snapshotsSent = 0

  constructor(deps: RaftMemberDeps<Result>, config: MemberConfig) {
    super()
    const { transport, log, clock, random, logger = SILENT } = deps
    this.id = `${transport.self}/${log.diskId}`
    this.#deps = deps
    this.#config = config
    this.#logger = logger
    this.#alarm = new Alarm(() => this.#turn(), clock)
    this.#relay = deps.thirdVoter && new WitnessRelay(deps.thirdVoter)
    const { group } = config
    this.#inbox = new PeerInbox({
      clock,
      transport,
      group,
      self: this.id,
      stateBytesMax: config.stateBytesMax,
      mayTakePart: (node) => deps.mayTakePart?.(node) ?? true,
      onMessages: (messages) => {
        for (const { from } of messages) deps.thirdVoter?.heard(from)
        this.#receive(messages)
      },
    })
    this.#links = new PeerLinks({
      clock,
      random,
      transport,
      group,
      onUnreachable: (to) => {
        this.#droppedMessages++
        this.#act((driver, now) => driver.reportUnreachable(to, now))
      },
      onSnapshot: (to, error) => {
        if (error === undefined) this.#snapshotsSent++
        else logger.log('warn', 'raft snapshot lost', { id: this.id, to, error: String(error) })
        const result = error === undefined ? 'received' : 'lost'
        this.#act((driver, now) => driver.reportSnapshot(to, result, now))
      },
    })
  }

  get failed(): AbortSignal {
    return this.#failure.signal
  }

  get state(): DriverState {
    return this.#driver?.state ?? STOPPED_STATE
  }

  get stats(): RaftMemberStats {
    const { foreignMessages, malformedMessages, snapshotsReceived } = this.#inbox
    return {
      turns: this.#turns,
      foreignMessages,
      malformedMessages,
      droppedMessages: this.#droppedMessages,
      snapshotsTaken: this.#snapshotsTaken,
      snapshotsSent: this.#snapshotsSent,
      snapshotsReceived,
    }
  }

  status(): RaftStatus {
    if (this.#driver === undefined) throw new TypeError('member must be running to have a status')
    return this.#driver.status()
  }

  // ---- lifecycle

  async start(options?: AbortOptions): Promise<void> {
    givenOptions('start', options, ABORT_OPTIONS).signal?.throwIfAborted()
    this.#checkAlive()
    this.#starting ??= this.#start()
    await this.#starting
  }

  async #start(): Promise<void> {
    const { transport, log, clock, random, machine } = this.#deps
    const { bootstrap, core } = this.#config
    log.failed.throwIfAborted()
    const { signal } = this.#lifetime
    log.failed.addEventListener('abort', () => this.#failDisk(log.failed.reason), { signal })
    const { storage } = log
    const isEmpty = storage.lastIndex === 0 && storage.hardState.term === 0
    if (isEmpty && bootstrap !== undefined) {
      await this.#writeFirst(bootstrap)
      this.#checkAlive()
    }
    const node = new RawNode(this.id, { random: random.fork('raft') }, { ...core, storage })
    this.#inbox.start(signal)
    const deps = { node, storage, machine, random, ports: this.#ports() }
    this.#driver = new RaftDriver(deps, clock.now(), this.#config.driver)
    const onDown = (event: { readonly detail: { readonly peer: NodeId } }): void => {
      this.#inbox.drop(event.detail.peer)
      this.peerLost(event.detail.peer)
    }
    transport.addEventListener('peer:down', onDown, { signal })
    this.#turnSoon()
  }

  #checkAlive(): void {
    if (this.#lifetime.signal.aborted) throw new TypeError('member must not be started after stop')
  }

  /** Persists the bootstrap snapshot before anything builds on it. */
  async #writeFirst(snapshot: Snapshot): Promise<void> {
    const { log } = this.#deps
    const { term, index: commit } = snapshot.id
    const record = { hardState: { term, vote: undefined, commit }, snapshot, entries: [] }
    await new Promise<void>((resolve, reject) => {
      this.#lifetime.signal.addEventListener('abort', () => {
        reject(this.failed.aborted ? this.failed.reason : new TypeError('member was stopped'))
      })
      log.append(record, true, resolve)
    })
    log.storage.persist(record)
  }

  async stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    await this.#stopping
  }

  async #stop(): Promise<void> {
    // This may start a write. Closing the log waits for it.
    this.#driver?.writeCommit()
    this.#end()
    await this.#links.close()
    // A failed start is reported to the caller of `start`.
    await this.#starting?.catch(() => {})
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  #end(): void {
    this.#lifetime.abort()
    this.#alarm[Symbol.dispose]()
    void this.#links.close()
    const driver = this.#driver
    this.#driver = undefined
    this.#incoming = []
    this.#actions = []
    driver?.end()
  }

  /** Stops the member at once, so that it never acknowledges anything that is not durable. */
  #fail(error: unknown): void {
    if (this.#lifetime.signal.aborted) return
    this.#failure.abort(error)
    this.#end()
    this.#logger.log('error', 'raft member failed', { id: this.id, error: String(error) })
    this.emit('failed', { error })
  }

  /**
   * A leader first tells a successor to campaign. Its connections stay open, so the others would
   * wait for an election timeout, which can outlast a short lease.
   */
  #failDisk(error: unknown): void {
    const status = this.#driver?.status()
    const isWitness = (id: RaftId): boolean => this.#deps.thirdVoter?.has(id) === true
    if (status?.role === 'leader') {
      // No follower counts as active right after a check of the quorum, and this cannot wait.
      const to = successorOf(status, isWitness) ?? successorOf(status, isWitness, () => true)
      if (to) this.#links.send(to, [{ type: 'timeout-now', from: this.id, to, term: status.term }])
    }
    this.#fail(error)
  }

  // ---- turns

  /** Schedules a turn, unless one is already scheduled. */
  #turnSoon(): void {
    if (this.#isTurnDue || this.#driver === undefined) return
    this.#isTurnDue = true
    const { nextTurn = setImmediate } = this.#deps
    nextTurn(() => this.#turn())
  }

  #receive(messages: readonly Message[]): void {
    for (const message of messages) this.#incoming.push(message)
    if (messages.length > 0) this.#turnSoon()
  }

  #act(action: Action<Result>): void {
    if (this.#driver === undefined) return
    this.#actions.push(action)
    this.#turnSoon()
  }

  /** Processes all input received since the last turn as one batch. */
  #turn(): void {
    this.#isTurnDue = false
    const driver = this.#driver
    if (driver === undefined) return
    this.#turns++
    const before = driver.applied.index
    try {
      this.#execute(driver)
      if (this.#relay) this.#receive(this.#relay.answers(durableEnd(this.#deps.log.storage)))
    } catch (error) {
      this.#fail(error)
      return
    }
    this.#arm(driver)
    const { index } = driver.applied
    if (index > before) this.emit('applied', { index })
    const events = this.#events
    this.#events = []
    for (const emit of events) emit()
  }

  #execute(driver: RaftDriver<Result>): void {
    const now = this.#deps.clock.now()
    const [incoming, actions] = [this.#incoming, this.#actions]
    this.#incoming = []
    this.#actions = []
    this.#hasWritten = false
    // This comes first, because elapsed ticks must be delivered before any other input.
    driver.step(incoming, now)
    for (const action of actions) action(driver, now)
    driver.flush(now)
    if (!driver.isApplying) return
    // A write starts when the turn ends, and the leader is waiting for it. So a follower defers
    // applying by one turn, but never twice in a row.
    this.#isApplyDeferred =
      !this.#isApplyDeferred && this.#hasWritten && driver.state.role !== 'leader'
    if (this.#isApplyDeferred) return this.#turnSoon()
    driver.apply(now)
    driver.flush(now)
    if (driver.isApplying) this.#turnSoon()
  }

  #arm(driver: RaftDriver<Result>): void {
    const at = driver.nextDeadline
    // Keep an earlier timer: it finds nothing to do and sets the next one.
    if (at < this.#alarm.at || driver.skipsTimer) this.#alarm.set(at)
  }

  #ports(): DriverPorts<Result> {
    const { log } = this.#deps
    return {
      send: (to, messages) => {
        if (!this.#relay?.take(to, messages)) this.#links.send(to, messages)
      },
      keepsNoState: (id) => this.#deps.thirdVoter?.has(id) === true,
      sendSnapshot: (message, parts) => this.#links.sendSnapshot(message, parts),
      write: (record, done) => {
        this.#hasWritten = true
        log.append(record, true, () => {
          done()
          this.#turnSoon()
        })
      },
      saveSnapshot: (snapshot, keepFrom, done) => {
        void this.#save(log.saveSnapshot(snapshot, keepFrom), snapshot.id, done)
      },
      applied: (entry, result) => {
        for (const { observer } of this.#observers) observer.applied?.(entry, result)
      },
      restored: (id) => {
        this.#logger.log('info', 'raft snapshot restored', { id: this.id, index: id.index })
        for (const { observer } of this.#observers) observer.restored?.(id)
      },
      changed: (state) => this.#changed(state),
      membershipChanged: (membership, index) => {
        this.#relay?.keepOnly([...membership.voters, ...membership.votersOutgoing])
        this.#events.push(() => this.emit('membership', { membership, index }))
      },
    }
  }

  async #save(saved: Promise<void>, { index }: EntryId, done: () => void): Promise<void> {
    try {
      await saved
    } catch (error) {
      this.#failDisk(error)
      return
    }
    this.#snapshotsTaken++
    this.#logger.log('debug', 'raft snapshot taken', { id: this.id, index })
    done()
    this.#turnSoon()
  }

  #changed(state: DriverState): void {
    this.#logger.log('info', 'raft member changed', { id: this.id, ...state })
    if (state.role !== 'leader') this.#links.cancel()
    for (const { observer } of this.#observers) observer.changed?.(state)
    this.#events.push(() => this.emit('changed', state))
  }

  /** Reports the loss of every known member on that node. */
  peerLost(peer: NodeId): void {
    this.#act((driver, now) => {
      const { voters, votersOutgoing, learners } = driver.membership
      const { leader } = driver.state
      const known = [...voters, ...votersOutgoing, ...learners, ...(leader ? [leader] : [])]
      for (const id of new Set(known)) {
        if (id !== this.id && nodeOf(id) === peer) driver.peerLost(id, now)
      }
    })
  }

  // ---- requests

  submit(data: Uint8Array, settle: (outcome: ProposalOutcome<Result>) => void): void {
    checkProposal(data, settle)
    if (this.#driver === undefined) return settle(this.#notRunning())
    this.#driver.propose(data, settle)
    this.#turnSoon()
  }

  #notRunning(): ProposalOutcome<Result> {
    return { kind: 'dropped', error: new ProposalDroppedError('not-running', this.cause) }
  }

  /** The member's failure, if any, as error options. */
  private get cause(): ErrorOptions | undefined {
    return this.failed.aborted ? { cause: this.failed.reason } : undefined
  }

  async propose(data: Uint8Array, options?: AbortOptions): Promise<Result> {
    const outcome = await this.#request<ProposalOutcome<Result>>(options, (settle) => {
      this.submit(data, settle)
    })
    return this.#appliedOf(outcome).result as Result
  }

  async proposeChange(change: MembershipChange, options?: AbortOptions): Promise<EntryId> {
    checkFields('change', change, { changes: 'array' })
    const outcome = await this.#request<ProposalOutcome<Result>>(options, (settle) => {
      if (this.#driver === undefined) return settle(this.#notRunning())
      this.#driver.proposeChange(change, settle)
      this.#turnSoon()
    })
    return this.#appliedOf(outcome).id
  }

  #appliedOf(
    outcome: ProposalOutcome<Result>,
  ): ProposalOutcome<Result> & { readonly kind: 'applied' } {
    switch (outcome.kind) {
      case 'applied':
        return outcome
      case 'dropped':
        throw outcome.error
      case 'unknown':
      case 'forwarded': // This member never forwards proposals.
        throw new ProposalUnknownError(this.cause)
    }
  }

  whenReadable(settle: (outcome: ReadOutcome) => void): void {
    if (this.#driver === undefined) return settle('dropped')
    this.#driver.readIndex(settle)
    this.#turnSoon()
  }

  async readIndex(options?: AbortOptions): Promise<void> {
    const outcome = await this.#request<ReadOutcome>(options, (settle) => this.whenReadable(settle))
    if (outcome === 'dropped') throw new ReadDroppedError(this.cause)
  }

  /** Turns a callback request into an abortable promise. An outcome after the abort is ignored. */
  async #request<Outcome>(
    options: AbortOptions | undefined,
    start: (settle: (outcome: Outcome) => void) => void,
  ): Promise<Outcome> {
    const { signal } = givenOptions('a Raft request', options, ABORT_OPTIONS)
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<Outcome>()
    using _ = signal && addAbortListener(signal, () => reject(signal.reason))
    start(resolve)
    return await promise
  }

  transferLeadership(to: RaftId): void {
    this.#act((driver, now) => driver.transferLeadership(to, now))
  }

  tellCommit(node: NodeId): void {
    this.#driver?.notices.hurry((id) => nodeOf(id) === node)
  }

  requestSnapshot(): void {
    this.#driver?.snapshots.request()
  }

  campaign(): void {
    this.#act((driver, now) => driver.campaign(now))
  }

  observe(observer: RaftObserver<Result>): () => void {
    const own = { observer }
    this.#observers.add(own)
    return () => {
      this.#observers.delete(own)
    }
  }
}
