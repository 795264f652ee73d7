import {
  KeyValueOutcomeUnknownError,
  type MonotonicMs,
  type NodeId,
  type Revision,
} from '@mycelium/interface'
import {
  type ClientSession,
  type CopyOutcome,
  isSurelyRefused,
  newTicket,
  type Ticket,
} from '../core/client/client-session.ts'
import type {
  Operation,
  OperationResult,
  PrimaryAnswer,
  PrimaryRequest,
} from '../core/protocol/model.ts'
import { failureError } from './failures.ts'

/** The queue or batch that holds a call. It is notified when the call settles. */
export interface CallOwner {
  left(call: Call): void
}

export interface CallInit {
  /** An upper estimate of the encoded request's size. */
  readonly bytes: number
  readonly deadline: MonotonicMs
  readonly settled: (call: Call) => void
}

type Outcome<Result> = Omit<PromiseWithResolvers<Result>, 'resolve'> & {
  resolve(one: Result): void
}

/** One client call, from its start until it is settled. */
export abstract class Call<Result = unknown> {
  readonly bytes: number
  readonly deadline: MonotonicMs
  owner: CallOwner | undefined
  #isSettled = false
  readonly #settled: (call: Call) => void
  readonly #outcome: Outcome<Result> = Promise.withResolvers()

  constructor({ bytes, deadline, settled }: CallInit) {
    this.bytes = bytes
    this.deadline = deadline
    this.#settled = settled
  }

  get promise(): Promise<Result> {
    return this.#outcome.promise
  }

  get isSettled(): boolean {
    return this.#isSettled
  }

  /**
   * Returns the request to send now. `wait` blocks this call and those behind it, and `settled`
   * means that the call is over.
   */
  abstract depart(): PrimaryRequest | 'wait' | 'settled'

  /** Handles the outcome of one attempt. The call then is settled or has to be retried. */
  abstract returned(outcome: CopyOutcome, from: NodeId): void

  /**
   * Fails the call without a response. The error is `reason` if the call certainly changed nothing.
   */
  abstract giveUp(reason: Error): void

  /** Rejects the call because the caller stopped waiting, whatever its outcome. */
  abort(reason: unknown): void {
    this.fail(reason)
  }

  protected succeed(result: Result): void {
    if (this.#settle()) this.#outcome.resolve(result)
  }

  protected fail(error: unknown): void {
    if (this.#settle()) this.#outcome.reject(error)
  }

  /**
   * Marks the call as settled.
   * @returns false if it already was
   */
  #settle(): boolean {
    if (this.#isSettled) return false
    this.#isSettled = true
    this.owner?.left(this)
    this.#settled(this)
    return true
  }
}

/** A call that runs in the client's session, so it is executed at most once. */
export class Execution extends Call<OperationResult> {
  readonly #session: ClientSession
  readonly #operation: Operation
  readonly #ticket: Ticket = newTicket()
  readonly #needSession: () => void

  /** @param needSession - called when the call cannot be sent until a session is open */
  constructor(
    init: CallInit & {
      readonly session: ClientSession
      readonly operation: Operation
      readonly needSession: () => void
    },
  ) {
    super(init)
    this.#session = init.session
    this.#operation = init.operation
    this.#needSession = init.needSession
  }

  override depart(): PrimaryRequest | 'wait' | 'settled' {
    const departure = this.#session.depart(this.#ticket)
    switch (departure.type) {
      case 'numbered': {
        const { session, sequence, answeredBelow } = departure
        const operation = this.#operation
        return { type: 'execute', session, sequence, answeredBelow, operation }
      }
      case 'no-session':
        this.#needSession()
        return 'wait'
      case 'full':
        return 'wait'
      case 'unknown':
        this.giveUp(new Error('the session is lost'))
        return 'settled'
    }
  }

  override returned(outcome: CopyOutcome): void {
    const verdict = this.#session.returned(this.#ticket, outcome)
    switch (verdict.type) {
      case 'repeat':
        break
      case 'result':
        this.succeed(verdict.result)
        break
      case 'failed':
        this.fail(failureError(verdict.why, 0n))
        break
      case 'unknown':
        this.fail(new KeyValueOutcomeUnknownError('an earlier attempt may have been executed'))
        break
    }
  }

  override giveUp(reason: Error): void {
    if (this.isSettled) return
    const isInDoubt = this.#session.givenUp(this.#ticket)
    this.fail(isInDoubt ? new KeyValueOutcomeUnknownError(reason.message) : reason)
  }

  override abort(reason: unknown): void {
    if (this.isSettled) return
    this.#session.givenUp(this.#ticket)
    this.fail(reason)
  }
}

export interface IdempotentCallInit extends CallInit {
  readonly request: PrimaryRequest
  /** True if the request changes state, so a lost attempt leaves its outcome unknown. */
  readonly isChange: boolean
  /**
   * Inspects a response, and returns false to retry. It sees failures only if `takesFailures` is
   * set; otherwise they reject the call.
   */
  readonly accept: (answer: PrimaryAnswer, from: NodeId) => boolean
  readonly takesFailures?: boolean
}

/** A call that needs no session, because repeating it is harmless. */
export class IdempotentCall extends Call<PrimaryAnswer> {
  readonly #init: IdempotentCallInit
  #isUnderWay = false
  #isInDoubt = false

  constructor(init: IdempotentCallInit) {
    super(init)
    this.#init = init
  }

  override depart(): PrimaryRequest {
    this.#isUnderWay = true
    return this.#init.request
  }

  override returned(outcome: CopyOutcome, from: NodeId): void {
    this.#isUnderWay = false
    if (outcome.type === 'lost') this.#isInDoubt = true
    if (outcome.type !== 'answered' || isSurelyRefused(outcome.answer)) return
    const { answer } = outcome
    if (answer.type === 'failed') this.#failed(answer, from)
    else if (this.#init.accept(answer, from)) this.succeed(answer)
  }

  #failed(answer: PrimaryAnswer & { readonly type: 'failed' }, from: NodeId): void {
    if (answer.why.code === 'unknown') this.#isInDoubt = true
    else if (this.#isChangeInDoubt && answer.why.code !== 'lease-not-found') {
      this.fail(new KeyValueOutcomeUnknownError('an earlier attempt may have been executed'))
    } else if (this.#init.takesFailures === true) {
      if (this.#init.accept(answer, from)) this.succeed(answer)
    } else {
      this.fail(failureError(answer.why, revisionOf(this.#init.request)))
    }
  }

  override giveUp(reason: Error): void {
    this.fail(this.#isChangeInDoubt ? new KeyValueOutcomeUnknownError(reason.message) : reason)
  }

  get #isChangeInDoubt(): boolean {
    return this.#init.isChange && (this.#isInDoubt || this.#isUnderWay)
  }
}

/** Returns the revision that a request refers to, or 0n for none or the newest. */
function revisionOf(request: PrimaryRequest): Revision {
  if (request.type === 'poll') return request.from
  return request.type === 'range' ? (request.revision ?? 0n) : 0n
}
