import { addAbortListener } from 'node:events'
import {
  checkRange,
  type Clock,
  KeyValueClosedError,
  KeyValueUnavailableError,
  type MonotonicMs,
  type NodeId,
} from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import { CALL_TIMEOUT_MS, MESSAGE_BYTES_MAX, PAUSE_MS_MAX } from '../constants.ts'
import { ClientSession } from '../core/client/client-session.ts'
import { Backoff } from '../core/client/backoff.ts'
import { MemberChoice } from '../core/client/member-choice.ts'
import type {
  Operation,
  OperationResult,
  PrimaryAnswer,
  PrimaryRequest,
} from '../core/protocol/model.ts'
import { decodeAnswers, encodeRequests } from '../wire.ts'
import { BatchLane, type LanePorts } from './batch-lane.ts'
import {
  type Call,
  type CallInit,
  Execution,
  IdempotentCall,
  type IdempotentCallInit,
} from './call.ts'
import { type GroupNews, LeaderFinder } from './leader-finder.ts'
import type { GroupClientDeps, LeaderSource, PrimaryClientInit } from './ports.ts'

/**
 * The messages in flight for each kind of call. While one waits for the disk, another is in
 * transit.
 */
const BATCHES_UNDER_WAY = 2
/** The bytes reserved for an operation's session id, two sequence numbers, kind and counts. */
const EXECUTION_HEAD_BYTES = 64

export interface RequestOptions extends Pick<
  IdempotentCallInit,
  'request' | 'bytes' | 'isChange' | 'accept' | 'takesFailures'
> {
  readonly signal: AbortSignal | undefined
}

/**
 * Sends calls to the Raft group, to its leader or to any replica, and retries until they complete.
 */
export class GroupCaller implements LeaderSource {
  readonly #deps: GroupClientDeps
  readonly #timeoutMs: number
  readonly #timer: Alarm
  readonly #finder: LeaderFinder
  readonly #session = new ClientSession()
  readonly #writes: BatchLane
  readonly #reads: BatchLane
  /** The lane for reads that any replica can serve. */
  readonly #staleReads: BatchLane
  readonly #choice: MemberChoice
  readonly #choicePause: Backoff
  #choiceAt: MonotonicMs = -Infinity
  /** The unsettled calls, in order of their deadlines. */
  readonly #open = new Set<Call>()
  readonly #followers = new Set<(leader: NodeId) => void>()
  readonly #ended = new AbortController()
  #isOpening = false
  #isPumpDue = false
  #isClosed = false

  /** @throws {RangeError} if an option is out of range */
  constructor(deps: GroupClientDeps, init: PrimaryClientInit) {
    const { clock, random, transport } = deps
    this.#deps = deps
    this.#timeoutMs = init.timeoutMs ?? CALL_TIMEOUT_MS
    checkRange('timeoutMs', this.#timeoutMs, [1, Number.MAX_SAFE_INTEGER])
    const batchesMax = init.batchesMax ?? BATCHES_UNDER_WAY
    checkRange('batchesMax', batchesMax, [1, Number.MAX_SAFE_INTEGER])
    this.#timer = new Alarm(() => this.#tick(), clock)
    const arm = (at: MonotonicMs): void => this.#timer.advance(at)
    this.#finder = new LeaderFinder({
      clock,
      random: random.fork('leader'),
      nodes: () => this.#nodes(),
      ask: (node, signal) => this.#askForNews(node, signal),
      found: (leader) => this.#found(leader),
      arm,
    })
    this.#choice = new MemberChoice(random.fork('member'))
    this.#choicePause = new Backoff(random.fork('pause'))
    const messageBytesMax = Math.min(transport.messageBytesMax, MESSAGE_BYTES_MAX)
    const lane = (name: string, ports: LanePorts): BatchLane =>
      new BatchLane({ clock, random: random.fork(name) }, ports, { batchesMax, messageBytesMax })
    this.#writes = lane('writes', this.#leaderPorts())
    this.#reads = lane('reads', this.#leaderPorts())
    this.#staleReads = lane('looks', this.#memberPorts())
    const { signal } = this.#ended
    transport.addEventListener('peer:up', ({ detail }) => this.#up(detail.peer), { signal })
    transport.addEventListener('peer:down', ({ detail }) => this.#down(detail.peer), { signal })
  }

  get clock(): Clock {
    return this.#deps.clock
  }

  /** @throws {KeyValueClosedError} `ERR_KV_CLOSED` */
  throwIfClosed(): void {
    if (this.#isClosed) throw new KeyValueClosedError()
  }

  /**
   * Executes an operation at most once.
   * @param bytes - an upper estimate of its encoded size
   */
  async execute(
    operation: Operation,
    bytes: number,
    signal: AbortSignal | undefined,
  ): Promise<OperationResult> {
    this.throwIfClosed()
    signal?.throwIfAborted()
    const call = new Execution({
      ...this.#callInit(bytes + EXECUTION_HEAD_BYTES),
      session: this.#session,
      operation,
      needSession: () => this.#openSession(),
    })
    this.#begin(this.#writes, call)
    return await this.#untilAborted(call, signal)
  }

  /** Sends a request to the leader. */
  async ask(options: RequestOptions): Promise<PrimaryAnswer> {
    return await this.#request(this.#reads, options)
  }

  /** Sends a request to any replica, preferring this node if it is one. */
  async askAny(options: RequestOptions): Promise<PrimaryAnswer> {
    if (!this.#finder.knowsMembers) this.#finder.tick()
    const { accept, ...rest } = options
    return await this.#request(this.#staleReads, {
      ...rest,
      accept: (answer, from) => {
        const isAccepted = accept(answer, from)
        if (isAccepted) {
          this.#choicePause.end()
          this.#choice.worked()
        } else this.#choice.failed(from)
        return isAccepted
      },
    })
  }

  /** Sends one request to one replica, without retries. Rejects if there is no response. */
  async askOne(node: NodeId, request: PrimaryRequest, signal: AbortSignal): Promise<PrimaryAnswer> {
    const [answer] = await this.#send(node, [request], signal)
    if (answer === undefined) throw new KeyValueUnavailableError(`${node} gave no answer`)
    return answer
  }

  /** Returns the nodes that can serve reads that do not need the leader. */
  members(): readonly NodeId[] {
    // The finder learns of members only in a search. Without the voters, a node that has joined
    // would keep its watches at the founder, and they would stall when that machine fails.
    return this.#finder.candidates(this.#deps.voters?.())
  }

  /** This node's id, if it can be a replica. */
  get self(): NodeId | undefined {
    const { local, usesLocal, transport } = this.#deps
    return local === undefined || usesLocal?.() === false ? undefined : transport.self
  }

  get leader(): NodeId | undefined {
    return this.#finder.leader
  }

  follow(listener: (leader: NodeId) => void): () => void {
    // The wrapper lets the same function subscribe twice.
    const own = (leader: NodeId): void => listener(leader)
    this.#followers.add(own)
    if (this.leader === undefined) this.#finder.tick()
    return () => void this.#followers.delete(own)
  }

  voters(): readonly NodeId[] {
    return this.#deps.voters?.() ?? this.#finder.voters
  }

  refused(node: NodeId, leader: NodeId | undefined): void {
    this.#finder.refused(node, leader)
    this.#pump()
  }

  failed(node: NodeId): void {
    this.#finder.failed(node)
    this.#pump()
  }

  /** See `ClientSession.abandon`. */
  abandonSession(): void {
    this.#session.abandon()
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#ended.abort(new KeyValueClosedError())
    for (const call of this.#open) call.giveUp(new KeyValueClosedError())
    for (const lane of [this.#writes, this.#reads, this.#staleReads]) lane.close()
    this.#finder.close()
    this.#timer.set(undefined)
  }

  // ---- calls

  async #request(lane: BatchLane, options: RequestOptions): Promise<PrimaryAnswer> {
    this.throwIfClosed()
    const { signal, bytes, ...init } = options
    signal?.throwIfAborted()
    const call = new IdempotentCall({ ...init, ...this.#callInit(bytes) })
    this.#begin(lane, call)
    return await this.#untilAborted(call, signal)
  }

  #callInit(bytes: number): CallInit {
    const deadline = this.clock.now() + this.#timeoutMs
    return { bytes, deadline, settled: (call) => this.#open.delete(call) }
  }

  #begin(lane: BatchLane, call: Call): void {
    if (!lane.add(call)) throw new KeyValueUnavailableError('too many calls are queued')
    this.#open.add(call)
    this.#timer.advance(call.deadline)
    if (this.#isPumpDue) return
    // Calls made in the same turn are sent together.
    this.#isPumpDue = true
    queueMicrotask(() => {
      this.#isPumpDue = false
      this.#pump()
    })
  }

  async #untilAborted<T>(call: Call<T>, signal: AbortSignal | undefined): Promise<T> {
    if (signal === undefined) return await call.promise
    using _ = addAbortListener(signal, () => call.abort(signal.reason))
    return await call.promise
  }

  #openSession(): void {
    if (this.#isOpening) return
    this.#isOpening = true
    const call = new IdempotentCall({
      ...this.#callInit(EXECUTION_HEAD_BYTES),
      request: { type: 'open-session' },
      isChange: false,
      accept: (answer) => {
        if (answer.type !== 'session') return false
        this.#session.opened(answer.session)
        return true
      },
    })
    this.#open.add(call)
    this.#timer.advance(call.deadline)
    call.promise.then(
      () => {
        this.#isOpening = false
        this.#writes.pump()
      },
      () => {
        // Retry if a call still needs the session, but always after a pause.
        this.#isOpening = false
        this.#timer.advance(this.clock.now() + PAUSE_MS_MAX)
      },
    )
    this.#reads.addFirst(call)
    this.#reads.pump()
  }

  // ---- timers

  #pump(): void {
    if (this.#isClosed) return
    if (this.leader === undefined && this.#isSearchWanted()) this.#finder.tick()
    this.#writes.pump()
    this.#reads.pump()
    this.#staleReads.pump()
  }

  #tick(): void {
    const now = this.clock.now()
    let why: string | undefined
    for (const call of this.#open) {
      if (now < call.deadline) {
        this.#timer.advance(call.deadline)
        break
      }
      why ??= [`no answer in ${this.#timeoutMs} ms`, this.#deps.obstacle?.()]
        .filter(Boolean)
        .join(': ')
      call.giveUp(new KeyValueUnavailableError(why))
    }
    if (this.#isSearchWanted()) this.#finder.tick()
    for (const lane of [this.#writes, this.#reads, this.#staleReads]) lane.tick(now)
  }

  #isSearchWanted(): boolean {
    const isBusy = this.#writes.isBusy || this.#reads.isBusy
    return (
      isBusy || this.#followers.size > 0 || (this.#staleReads.isBusy && !this.#finder.knowsMembers)
    )
  }

  // ---- choosing a target

  #nodes(): readonly NodeId[] {
    const { transport, nodes } = this.#deps
    const peers = new Set(transport.peers())
    if (this.self !== undefined) peers.add(this.self)
    return [...new Set(nodes())].filter((node) => peers.has(node))
  }

  #leaderPorts(): LanePorts {
    return {
      ...this.#commonPorts(),
      target: () => {
        if (this.#finder.leader === undefined) this.#finder.tick()
        return this.#finder.leader
      },
      served: (target) => this.#finder.served(target),
      refused: (target, leader) => this.#finder.refused(target, leader),
      failed: (target) => this.#finder.failed(target),
      isGivenUp: () => {
        this.#finder.suspect()
        return false
      },
    }
  }

  #memberPorts(): LanePorts {
    return {
      ...this.#commonPorts(),
      target: () => this.#anyMember(),
      served: () => {}, // each call judges its own response
      refused: (target) => this.#choice.failed(target),
      failed: (target) => this.#choice.failed(target),
      isGivenUp: (target) => {
        this.#choice.failed(target)
        return true
      },
    }
  }

  #commonPorts(): Pick<LanePorts, 'ask' | 'arm'> {
    return {
      ask: (target, requests, signal) => this.#send(target, requests, signal),
      arm: (at) => this.#timer.advance(at),
    }
  }

  #anyMember(): NodeId | undefined {
    const now = this.clock.now()
    if (now >= this.#choiceAt) {
      const member = this.#choice.pick(this.members(), this.self)
      if (member !== undefined) return member
      this.#choiceAt = this.#choicePause.after(now)
    }
    this.#timer.advance(this.#choiceAt)
    return undefined
  }

  #found(leader: NodeId): void {
    this.#writes.turnTo(leader)
    this.#reads.turnTo(leader)
    for (const tell of [...this.#followers]) tell(leader)
  }

  #up(peer: NodeId): void {
    this.#finder.up(peer)
    this.#choiceAt = -Infinity
    this.#pump()
  }

  #down(peer: NodeId): void {
    this.#finder.down(peer)
    this.#choice.failed(peer)
    this.#pump()
  }

  async #askForNews(node: NodeId, signal: AbortSignal): Promise<GroupNews | undefined> {
    const answer = await this.askOne(node, { type: 'members' }, signal)
    if (answer.type !== 'members' || this.#deps.isRival?.(answer.view.group)) return undefined
    const { leader, members } = answer.view
    const voters = members.filter(({ role }) => role !== 'learner').map((member) => member.node)
    const news = { members: members.map((member) => member.node), voters }
    return leader === undefined ? news : { ...news, leader }
  }

  async #send(
    node: NodeId,
    requests: readonly PrimaryRequest[],
    signal: AbortSignal,
  ): Promise<readonly PrimaryAnswer[]> {
    const { transport, local } = this.#deps
    if (local !== undefined && node === transport.self) return await local.ask(requests, { signal })
    return decodeAnswers(await transport.request(node, encodeRequests(requests), { signal }))
  }
}
