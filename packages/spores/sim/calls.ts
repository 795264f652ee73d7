/** One call of a simulated client, from its start until it is settled. */
import type { MonotonicMs } from '@mycelium/interface'
import {
  type ClientSession,
  type CopyOutcome,
  isSurelyRefused,
  newTicket,
} from '../src/core/client/client-session.ts'
import type {
  Operation,
  OperationResult,
  PrimaryAnswer,
  PrimaryFailure,
  PrimaryRequest,
} from '../src/core/protocol/model.ts'

/** Describes the attempt that got a response. */
export interface CopyInfo {
  readonly sentAt: MonotonicMs
  /** The responder's group. */
  readonly group: string
}

export interface Call {
  readonly deadline: MonotonicMs
  readonly isSettled: boolean
  /** Returns the request to send now. */
  depart(now: MonotonicMs): PrimaryRequest | 'wait' | 'settled'
  /** Handles an attempt's response or loss. The call is then settled or must be retried. */
  returned(outcome: CopyOutcome, copy: CopyInfo): void
  giveUp(): void
}

/** The outcome of an operation. */
export type ExecutionOutcome =
  /** `sentAt` is when the first attempt was sent, and `group` is the responder's group. */
  | {
      readonly type: 'result'
      readonly result: OperationResult
      readonly sentAt: MonotonicMs
      readonly group: string
    }
  | { readonly type: 'failed'; readonly why: PrimaryFailure }
  /** The operation was certainly not executed. */
  | { readonly type: 'unavailable' }
  /** The operation may have been executed. */
  | { readonly type: 'unknown' }

export interface ExecutionInit {
  readonly session: ClientSession
  readonly operation: Operation
  readonly deadline: MonotonicMs
  readonly done: (outcome: ExecutionOutcome) => void
  /** Called when the operation cannot be sent because there is no session. */
  readonly needSession: () => void
}

/** An operation in a session, which is executed at most once. */
export class Execution implements Call {
  readonly deadline: MonotonicMs
  readonly #init: ExecutionInit
  readonly #ticket = newTicket()
  #firstAt: MonotonicMs | undefined
  isSettled = false

  constructor(init: ExecutionInit) {
    this.#init = init
    this.deadline = init.deadline
  }

  depart(now: MonotonicMs): PrimaryRequest | 'wait' | 'settled' {
    const { session, operation, needSession } = this.#init
    const departure = session.depart(this.#ticket)
    switch (departure.type) {
      case 'numbered': {
        this.#firstAt ??= now
        const { type: _, ...numbers } = departure
        return { type: 'execute', ...numbers, operation }
      }
      case 'no-session':
        needSession()
        return 'wait'
      case 'full':
        return 'wait'
      case 'unknown':
        this.giveUp()
        return 'settled'
    }
  }

  returned(outcome: CopyOutcome, { group }: CopyInfo): void {
    const verdict = this.#init.session.returned(this.#ticket, outcome)
    if (verdict.type === 'repeat') return
    if (verdict.type !== 'result') return this.#settle(verdict)
    this.#settle({ ...verdict, sentAt: this.#firstAt ?? 0, group })
  }

  giveUp(): void {
    const isInDoubt = this.#init.session.givenUp(this.#ticket)
    this.#settle({ type: isInDoubt ? 'unknown' : 'unavailable' })
  }

  #settle(outcome: ExecutionOutcome): void {
    if (this.isSettled) return
    this.isSettled = true
    this.#init.done(outcome)
  }
}

/** The response to a request. */
export interface Asking extends CopyInfo {
  readonly answer: PrimaryAnswer
}

/** A call that needs no session, because repeating it is harmless. */
export class IdempotentCall implements Call {
  readonly deadline: MonotonicMs
  readonly #request: PrimaryRequest
  readonly #done: (asked: Asking | undefined) => void
  isSettled = false

  constructor(init: {
    readonly request: PrimaryRequest
    readonly deadline: MonotonicMs
    readonly done: (asked: Asking | undefined) => void
  }) {
    this.deadline = init.deadline
    this.#request = init.request
    this.#done = init.done
  }

  depart(): PrimaryRequest {
    return this.#request
  }

  returned(outcome: CopyOutcome, copy: CopyInfo): void {
    if (outcome.type !== 'answered' || isSurelyRefused(outcome.answer)) return
    const { answer } = outcome
    if (answer.type === 'failed' && answer.why.code === 'unknown') return
    this.#settle({ answer, ...copy })
  }

  giveUp(): void {
    this.#settle(undefined)
  }

  #settle(asked: Asking | undefined): void {
    if (this.isSettled) return
    this.isSettled = true
    this.#done(asked)
  }
}
