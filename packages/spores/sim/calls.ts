/** One call of a simulated client, from its start until it is settled. */
import type { MonotonicMs } from '@mycelium/interface'
import {
  type ClientSession,
  type CopyOutcome,
  isSurelyRefused,
  newTicket,
} from '../src/core/client-session.ts'
import type {
  Operation,
  OperationResult,
  PrimaryAnswer,
  PrimaryFailure,
  PrimaryRequest,
} from '../src/core/model.ts'

/** About the copy that came back. */
export interface CopyInfo {
  readonly sentAt: MonotonicMs
  /** Of who answered. */
  readonly group: string
}

export interface Call {
  readonly deadline: MonotonicMs
  readonly isSettled: boolean
  /** The request as it leaves now. */
  depart(now: MonotonicMs): PrimaryRequest | 'wait' | 'settled'
  /** A copy came back, or is lost. It is settled, or to be repeated. */
  returned(outcome: CopyOutcome, copy: CopyInfo): void
  giveUp(): void
}

/** What became of an operation. */
export type ExecutionOutcome =
  /** `sentAt`: when its first copy left. `group`: of who answered. */
  | {
      readonly type: 'result'
      readonly result: OperationResult
      readonly sentAt: MonotonicMs
      readonly group: string
    }
  | { readonly type: 'failed'; readonly why: PrimaryFailure }
  /** Surely not executed. */
  | { readonly type: 'unavailable' }
  /** Perhaps executed. */
  | { readonly type: 'unknown' }

export interface ExecutionInit {
  readonly session: ClientSession
  readonly operation: Operation
  readonly deadline: MonotonicMs
  readonly done: (outcome: ExecutionOutcome) => void
  /** It cannot leave without one. */
  readonly needSession: () => void
}

/** An operation of a session: at most once. */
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

/** What a question brought. */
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
