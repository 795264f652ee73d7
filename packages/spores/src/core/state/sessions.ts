/**
 * Client sessions, which ensure that an operation that is in the log twice is executed once
 * (Ongaro's dissertation, section 6.3). Eviction depends only on the log, so all replicas agree.
 */
import { SESSION_RESULTS_MAX, SESSIONS_MAX } from '../../constants.ts'
import type { NodeId } from '@mycelium/interface'
import type { OperationResult, SessionId } from '../protocol/model.ts'

/**
 * The maximum number of results in all sessions. Beyond it the least recently used session with
 * results is evicted.
 */
const RESULTS_MAX = 262_144

export interface KeptResult {
  readonly sequence: number
  readonly result: OperationResult
}

/** A point-in-time image of a session. */
export interface SessionImage {
  readonly id: SessionId
  /** The node that opened it. No other node's operations run in it. */
  readonly node: NodeId
  /** The index of the last entry that used it. */
  readonly usedAt: number
  /** Operations below this number have been answered, or their results were dropped. */
  readonly answeredBelow: number
  /** The kept results, in ascending order of sequence. */
  readonly results: readonly KeptResult[]
}

export interface SessionLimits {
  readonly sessionsMax: number
  /** The maximum number of results of one session. */
  readonly resultsOfOneMax: number
  /** The maximum number of results of all sessions. */
  readonly resultsMax: number
}

interface Session {
  readonly node: NodeId
  usedAt: number
  answeredBelow: number
  readonly results: KeptResult[]
}

const LIMITS: SessionLimits = {
  sessionsMax: SESSIONS_MAX,
  resultsOfOneMax: SESSION_RESULTS_MAX,
  resultsMax: RESULTS_MAX,
}

export class Sessions {
  readonly #limits: SessionLimits
  readonly #sessions = new Map<SessionId, Session>()
  #resultCount = 0

  constructor(images: readonly SessionImage[] = [], limits: SessionLimits = LIMITS) {
    this.#limits = limits
    for (const { id, results, ...rest } of images) {
      this.#sessions.set(id, { ...rest, results: [...results] })
      this.#resultCount += results.length
    }
  }

  get size(): number {
    return this.#sessions.size
  }

  /**
   * @param id - higher than all earlier ids
   * @param index - the index of the log entry
   */
  open(id: SessionId, node: NodeId, index: number): void {
    this.#sessions.set(id, { node, usedAt: index, answeredBelow: 1, results: [] })
    if (this.#sessions.size > this.#limits.sessionsMax) this.#forgetOne(0)
  }

  /**
   * Executes an operation, or returns its stored result if it was executed before.
   *
   * To any node but the one that opened it, the session appears lost.
   *
   * @param at - the requesting node, the operation's number, the client's `answeredBelow`, and the
   * index of the log entry
   */
  execute(
    id: SessionId,
    at: {
      readonly node: NodeId
      readonly sequence: number
      readonly answeredBelow: number
      readonly index: number
    },
    run: () => OperationResult,
  ): OperationResult {
    const session = this.#sessions.get(id)
    if (session?.node !== at.node) return { type: 'refused', why: { code: 'session-lost' } }
    session.usedAt = at.index
    this.#forgetAnswered(session, at.answeredBelow)
    // The client already has the result, or it was dropped after too many later operations.
    if (at.sequence < session.answeredBelow) {
      return { type: 'refused', why: { code: 'session-lost' } }
    }
    const { results } = session
    let place = results.length
    while (place > 0 && (results[place - 1] as KeptResult).sequence > at.sequence) place--
    const before = results[place - 1]
    if (before?.sequence === at.sequence) return before.result
    const result = run()
    results.splice(place, 0, { sequence: at.sequence, result })
    this.#resultCount++
    if (results.length > this.#limits.resultsOfOneMax) {
      this.#forgetAnswered(session, (results[0] as KeptResult).sequence + 1)
    }
    if (this.#resultCount > this.#limits.resultsMax) this.#forgetOne(1)
    return result
  }

  #forgetAnswered(session: Session, answeredBelow: number): void {
    if (answeredBelow <= session.answeredBelow) return
    session.answeredBelow = answeredBelow
    const { results } = session
    while (results[0] !== undefined && results[0].sequence < answeredBelow) {
      results.shift()
      this.#resultCount--
    }
  }

  /**
   * Evicts the least recently used session that has at least `resultsMin` results. There are no
   * ties, because an entry uses only one session.
   */
  #forgetOne(resultsMin: number): void {
    let oldest: readonly [SessionId, Session] | undefined
    for (const one of this.#sessions) {
      const { usedAt, results } = one[1]
      if (results.length < resultsMin) continue
      if (oldest === undefined || usedAt < oldest[1].usedAt) oldest = one
    }
    if (oldest === undefined) return
    this.#resultCount -= oldest[1].results.length
    this.#sessions.delete(oldest[0])
  }

  /**
   * Drops all sessions. After a restore it is unknown what clients had executed since the backup.
   */
  clear(): void {
    this.#sessions.clear()
    this.#resultCount = 0
  }

  /** Returns images of the sessions, ordered by id. */
  capture(): SessionImage[] {
    return [...this.#sessions].map(([id, { node, usedAt, answeredBelow, results }]) => {
      return { id, node, usedAt, answeredBelow, results: results.slice() }
    })
  }
}
