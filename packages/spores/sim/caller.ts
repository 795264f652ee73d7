/**
 * A client without promises. It uses the real client's cores (`leader-search.ts`,
 * `client-session.ts`), and does with callbacks what `src/client` does with promises.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import type { Host } from '@mycelium/simulator'
import type { LeaderSource } from '../src/client/ports.ts'
import { ClientSession, type CopyOutcome } from '../src/core/client/client-session.ts'
import { LeaderSearch } from '../src/core/client/leader-search.ts'
import type { Operation, PrimaryAnswer, PrimaryRequest } from '../src/core/protocol/model.ts'
import {
  type Asking,
  type Call,
  Execution,
  type ExecutionOutcome,
  IdempotentCall,
} from './calls.ts'
import { encodeFrame } from './frames.ts'

/** The timeout of a request for the leader's identity. */
const ASK_TIMEOUT_MS = 400
/** A leader that has not responded for this long may be frozen. */
const LEADER_SILENT_MS = 150
/** A batch without a response for this long counts as lost. */
const BATCH_TIMEOUT_MS = 900
const BATCHES_MAX = 2
const CALLS_IN_BATCH_MAX = 3
/** The pause after a `busy` response. */
const HOLD_MS = 20
/** The number of request ids reserved for one run of the process. */
const ASKS_OF_ONE_LIFE = 2 ** 24

export interface CallerDeps {
  readonly host: Host
  /** Returns the nodes that may be asked, likely leaders first. */
  readonly nodes: () => readonly NodeId[]
}

/**
 * Receives the responses to one message. `group` is the responder's group, for the invariant
 * checker.
 */
type Answered = (answers: readonly PrimaryAnswer[] | undefined, group: string) => void

interface Message {
  readonly target: NodeId
  readonly until: MonotonicMs
  readonly answered: Answered
}

interface Batch {
  readonly target: NodeId
  readonly calls: readonly Call[]
  readonly sentAt: MonotonicMs
  checkAt: MonotonicMs
  isOver: boolean
}

export class SimCaller implements LeaderSource {
  readonly #deps: CallerDeps
  readonly #search: LeaderSearch
  readonly #session = new ClientSession()
  readonly #timer: Alarm
  readonly #messages = new Map<number, Message>()
  readonly #batches = new Set<Batch>()
  readonly #followers = new Set<(leader: NodeId) => void>()
  #calls: Call[] = []
  #lastId: number
  #told: NodeId | undefined
  #heldUntil: MonotonicMs = -Infinity
  #isOpening = false
  #isPumpDue = false

  constructor(deps: CallerDeps) {
    this.#deps = deps
    const { clock, random, incarnation } = deps.host
    this.#search = new LeaderSearch(random.fork('search'))
    this.#timer = new Alarm(() => this.#tick(), clock)
    this.#lastId = incarnation * ASKS_OF_ONE_LIFE
  }

  get #now(): MonotonicMs {
    return this.#deps.host.clock.now()
  }

  // ---- API

  /** Executes an operation at most once. `done` gets the outcome by `deadline` at the latest. */
  execute(
    operation: Operation,
    deadline: MonotonicMs,
    done: (outcome: ExecutionOutcome) => void,
  ): void {
    const needSession = (): void => this.#openSession()
    this.#begin(new Execution({ session: this.#session, operation, deadline, done, needSession }))
  }

  /** Retries a request until the leader responds. `done` gets `undefined` if none did. */
  ask(
    request: PrimaryRequest,
    deadline: MonotonicMs,
    done: (asked: Asking | undefined) => void,
  ): void {
    this.#begin(new IdempotentCall({ request, deadline, done }))
  }

  /** Sends one request to one member, without retries. */
  askOne(node: NodeId, request: PrimaryRequest, timeoutMs: MonotonicMs, answered: Answered): void {
    this.#send(node, [request], timeoutMs, answered)
  }

  /** Queues a call. Calls made in the same turn are sent together. */
  #begin(call: Call): void {
    this.#calls.push(call)
    this.#timer.advance(call.deadline)
    this.#pumpSoon()
  }

  #pumpSoon(): void {
    if (this.#isPumpDue) return
    this.#isPumpDue = true
    this.#deps.host.clock.schedule(this.#now, () => {
      this.#isPumpDue = false
      this.#pump()
    })
  }

  #openSession(): void {
    if (this.#isOpening) return
    this.#isOpening = true
    const deadline = this.#now + 2 * BATCH_TIMEOUT_MS
    const request = { type: 'open-session' } as const
    const question = new IdempotentCall({
      request,
      deadline,
      done: (asked) => {
        this.#isOpening = false
        if (asked?.answer.type === 'session') this.#session.opened(asked.answer.session)
      },
    })
    this.#calls.unshift(question)
    this.#timer.advance(deadline)
    this.#pumpSoon()
  }

  // ---- leader discovery

  get leader(): NodeId | undefined {
    return this.#search.leader
  }

  follow(listener: (leader: NodeId) => void): () => void {
    const own = (leader: NodeId): void => listener(leader)
    this.#followers.add(own)
    const { clock } = this.#deps.host
    clock.schedule(this.#now, () => {
      if (this.leader === undefined) this.#seek()
      else if (this.#followers.has(own)) own(this.leader)
    })
    return () => void this.#followers.delete(own)
  }

  refused(node: NodeId, leader: NodeId | undefined): void {
    this.#search.refused(node, leader, this.#now)
    this.#tell()
    this.#pump()
  }

  failed(node: NodeId): void {
    this.#search.failed(node, this.#now)
    this.#tell()
    this.#pump()
  }

  /** The connection to a node ended. */
  down(node: NodeId): void {
    this.#search.down(node, this.#now)
    for (const [id, message] of [...this.#messages]) {
      if (message.target !== node) continue
      this.#messages.delete(id)
      message.answered(undefined, '')
    }
    this.#tell()
    this.#pump()
  }

  #seek(): void {
    for (;;) {
      const node = this.#search.next(this.#deps.nodes(), this.#now)
      if (node === undefined) break
      this.#send(node, [{ type: 'members' }], ASK_TIMEOUT_MS, (answers) => {
        const answer = answers?.[0]
        if (answer === undefined) this.#search.failed(node, this.#now)
        else {
          const leader = answer.type === 'members' ? answer.view.leader : undefined
          this.#search.named(node, leader, this.#now)
        }
        this.#tell()
        this.#pump()
      })
    }
    const deadline = this.#search.nextDeadline()
    if (deadline !== undefined) this.#timer.advance(deadline)
  }

  #tell(): void {
    const { leader } = this.#search
    const isNew = leader !== undefined && leader !== this.#told
    this.#told = leader
    if (!isNew) return
    for (const batch of [...this.#batches]) if (batch.target !== leader) this.#lost(batch)
    for (const tell of [...this.#followers]) tell(leader)
  }

  // ---- messages

  #send(
    target: NodeId,
    requests: readonly PrimaryRequest[],
    timeoutMs: MonotonicMs,
    answered: Answered,
  ): void {
    const id = ++this.#lastId
    const until = this.#now + timeoutMs
    this.#messages.set(id, { target, until, answered })
    this.#timer.advance(until)
    this.#deps.host.send(target, encodeFrame({ type: 'ask', id, requests }))
  }

  /** Handles a response from the network. */
  answered(id: number, group: string, answers: readonly PrimaryAnswer[]): void {
    const message = this.#messages.get(id)
    if (message === undefined) return
    this.#messages.delete(id)
    message.answered(answers, group)
  }

  // ---- calls

  #pump(): void {
    const now = this.#now
    this.#calls = this.#calls.filter(({ isSettled }) => !isSettled)
    if (this.#calls.length > 0 || this.#followers.size > 0) {
      if (this.leader === undefined) this.#seek()
    }
    while (this.#calls.length > 0 && this.#batches.size < BATCHES_MAX) {
      const target = this.leader
      if (target === undefined) return
      if (now < this.#heldUntil) return this.#timer.advance(this.#heldUntil)
      if (!this.#sendSome(target, now)) return
    }
  }

  #sendSome(target: NodeId, now: MonotonicMs): boolean {
    const calls: Call[] = []
    const requests: PrimaryRequest[] = []
    const left: Call[] = []
    for (const call of [...this.#calls]) {
      const request = calls.length < CALLS_IN_BATCH_MAX ? call.depart(now) : 'wait'
      if (request === 'settled') continue
      if (request === 'wait') left.push(call)
      else {
        calls.push(call)
        requests.push(request)
      }
    }
    // A call that opens a session may have been added meanwhile.
    const newOnes = this.#calls.filter((one) => !calls.includes(one) && !left.includes(one))
    this.#calls = [...newOnes.filter(({ isSettled }) => !isSettled), ...left]
    if (calls.length === 0) return false
    const checkAt = now + LEADER_SILENT_MS
    const batch: Batch = { target, calls, sentAt: now, checkAt, isOver: false }
    this.#batches.add(batch)
    this.#timer.advance(checkAt)
    this.#send(target, requests, BATCH_TIMEOUT_MS, (answers, group) => {
      if (batch.isOver) return
      if (answers === undefined) {
        this.#lost(batch)
        this.failed(target)
      } else this.#returned(batch, answers, group)
    })
    return true
  }

  #returned(batch: Batch, answers: readonly PrimaryAnswer[], group: string): void {
    this.#end(batch, group, (at) => {
      const answer = answers[at]
      return answer === undefined ? { type: 'lost' } : { type: 'answered', answer }
    })
    this.#tellSearch(batch.target, answers)
    this.#pump()
  }

  /** Passes what the responses reveal about their sender to the leader search. */
  #tellSearch(target: NodeId, answers: readonly PrimaryAnswer[]): void {
    for (const answer of answers) {
      if (answer.type !== 'failed') continue
      const { why } = answer
      if (why.code === 'not-leader' || why.code === 'unknown') {
        return this.refused(target, why.code === 'not-leader' ? why.leader : undefined)
      }
      if (why.code === 'busy') this.#heldUntil = this.#now + HOLD_MS
    }
    this.#search.served(target)
  }

  #lost(batch: Batch): void {
    this.#end(batch, '', () => ({ type: 'lost' }))
  }

  /** Ends a batch. Calls to be retried go to the front of the queue. */
  #end(batch: Batch, group: string, outcome: (at: number) => CopyOutcome): void {
    batch.isOver = true
    this.#batches.delete(batch)
    const asked = { sentAt: batch.sentAt, group }
    batch.calls.forEach((call, at) => {
      if (!call.isSettled) call.returned(outcome(at), asked)
    })
    const again = batch.calls.filter(({ isSettled }) => !isSettled)
    this.#calls.unshift(...again)
  }

  // ---- time

  #tick(): void {
    const now = this.#now
    for (const [id, message] of [...this.#messages]) {
      if (now < message.until) {
        this.#timer.advance(message.until)
        continue
      }
      this.#messages.delete(id)
      message.answered(undefined, '')
    }
    for (const batch of this.#batches) {
      if (now >= batch.checkAt) {
        this.#search.suspect()
        this.#seek()
        batch.checkAt = now + LEADER_SILENT_MS
      }
      this.#timer.advance(batch.checkAt)
    }
    const open = [...this.#calls, ...[...this.#batches].flatMap(({ calls }) => calls)]
    for (const call of open) {
      if (call.isSettled) continue
      if (now >= call.deadline) call.giveUp()
      else this.#timer.advance(call.deadline)
    }
    if (this.#search.isSearching && (open.length > 0 || this.#followers.size > 0)) this.#seek()
    this.#pump()
  }
}
