/**
 * The client's side of at-most-once execution (Ongaro's dissertation, section 6.3). It numbers
 * operations, and decides after each attempt whether to retry or what to tell the caller. No I/O.
 */
import type {
  OperationResult,
  PrimaryAnswer,
  PrimaryFailure,
  SessionId,
} from '../protocol/model.ts'

/**
 * The maximum number of a client's operations in flight. More fit more into a round trip; fewer
 * leave less in doubt when a leader fails. The server must be able to keep all their results: see
 * `SESSION_RESULTS_MAX`.
 */
export const SESSION_WINDOW = 256

/** The session's state for one operation, from its first attempt to its end. */
export interface Ticket {
  /** Absent until the operation is numbered, or after its session is lost. */
  number?: { readonly session: SessionId; readonly sequence: number } | undefined
  /** True while an attempt is in flight. */
  isUnderWay: boolean
  /** True if an attempt may have been executed, or may still be. */
  isInDoubt: boolean
}

/** The number under which an operation is sent, or the reason why it cannot be. */
export type Departure =
  | {
      readonly type: 'numbered'
      readonly session: SessionId
      readonly sequence: number
      readonly answeredBelow: number
    }
  /** A session must be opened first. */
  | { readonly type: 'no-session' }
  /** The window of operations in flight is full. */
  | { readonly type: 'full' }
  /** It may have been executed in a lost session, so its outcome stays unknown. */
  | { readonly type: 'unknown' }

/** The outcome of one attempt. */
export type CopyOutcome =
  | { readonly type: 'answered'; readonly answer: PrimaryAnswer }
  /** The attempt was certainly not executed, because it reached no server. */
  | { readonly type: 'refused' }
  /** The attempt was lost or timed out. */
  | { readonly type: 'lost' }

/** What to do next with an operation. */
export type Verdict =
  | { readonly type: 'repeat' }
  | { readonly type: 'result'; readonly result: OperationResult }
  | { readonly type: 'failed'; readonly why: PrimaryFailure }
  /** The operation may have been executed. */
  | { readonly type: 'unknown' }

/** Returns the ticket for a new operation of a {@link ClientSession}. */
export function newTicket(): Ticket {
  return { isUnderWay: false, isInDoubt: false }
}

/** Returns whether the response guarantees that this attempt was not and will not be executed. */
export function isSurelyRefused(answer: PrimaryAnswer): boolean {
  if (answer.type !== 'failed') return false
  return answer.why.code === 'not-leader' || answer.why.code === 'busy'
}

export class ClientSession {
  #id: SessionId | undefined
  #next = 1
  /** The sequence numbers of unfinished operations, in ascending order. */
  readonly #open = new Set<number>()

  /** The session id, or undefined if a session must be opened. */
  get id(): SessionId | undefined {
    return this.#id
  }

  /** All operations below this number are finished, so the server may drop their results. */
  get answeredBelow(): number {
    const [lowest] = this.#open
    return lowest ?? this.#next
  }

  /** Starts a new session, in which numbering restarts. */
  opened(id: SessionId): void {
    this.#id = id
    this.#next = 1
    this.#open.clear()
  }

  /** Gives up the session, whose id may mean another session in the group that follows. */
  abandon(): void {
    this.#id = undefined
  }

  /** Prepares an attempt. A retry keeps the number of the earlier attempts. */
  depart(ticket: Ticket): Departure {
    if (ticket.number !== undefined && ticket.number.session !== this.#id) {
      if (ticket.isInDoubt) return { type: 'unknown' }
      ticket.number = undefined
    }
    if (this.#id === undefined) return { type: 'no-session' }
    if (ticket.number === undefined) {
      // Limit the span, not the count: the server keeps all results from the lowest open number on.
      if (this.#next - this.answeredBelow >= SESSION_WINDOW) return { type: 'full' }
      ticket.number = { session: this.#id, sequence: this.#next++ }
      this.#open.add(ticket.number.sequence)
    }
    ticket.isUnderWay = true
    return { type: 'numbered', ...ticket.number, answeredBelow: this.answeredBelow }
  }

  /** Interprets an attempt's outcome. Every verdict but `repeat` ends the operation. */
  returned(ticket: Ticket, outcome: CopyOutcome): Verdict {
    ticket.isUnderWay = false
    const verdict = this.#judge(ticket, outcome)
    if (verdict.type !== 'repeat') this.#end(ticket)
    return verdict
  }

  /**
   * Ends an operation that its caller gave up. Returns whether it may have been, or still be,
   * executed.
   */
  givenUp(ticket: Ticket): boolean {
    const isInDoubt = ticket.isInDoubt || ticket.isUnderWay
    this.#end(ticket)
    return isInDoubt
  }

  #judge(ticket: Ticket, outcome: CopyOutcome): Verdict {
    if (outcome.type === 'refused') return { type: 'repeat' }
    if (outcome.type === 'lost') return doubt(ticket)
    const { answer } = outcome
    if (isSurelyRefused(answer)) return { type: 'repeat' }
    if (answer.type === 'result') return this.#result(ticket, answer.result)
    // The leader was lost or the response is of the wrong type, so the outcome is unknown.
    if (answer.type !== 'failed' || answer.why.code === 'unknown') return doubt(ticket)
    // This attempt was refused, which says nothing about earlier ones.
    return ticket.isInDoubt ? { type: 'unknown' } : { type: 'failed', why: answer.why }
  }

  #result(ticket: Ticket, result: OperationResult): Verdict {
    if (result.type !== 'refused' || result.why.code !== 'session-lost') {
      return { type: 'result', result }
    }
    if (ticket.number?.session === this.#id) this.#id = undefined
    // This attempt was not executed, but the fate of earlier ones was lost with the session.
    return { type: ticket.isInDoubt ? 'unknown' : 'repeat' }
  }

  #end(ticket: Ticket): void {
    const { number } = ticket
    if (number !== undefined && number.session === this.#id) this.#open.delete(number.sequence)
  }
}

function doubt(ticket: Ticket): Verdict {
  ticket.isInDoubt = true
  return { type: 'repeat' }
}
