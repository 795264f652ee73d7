import { describe, expect, it } from 'vitest'
import { SESSION_RESULTS_MAX } from '../../../src/constants.ts'
import {
  ClientSession,
  type CopyOutcome,
  newTicket,
  SESSION_WINDOW,
  type Ticket,
} from '../../../src/core/client/client-session.ts'
import type { OperationResult, PrimaryAnswer } from '../../../src/core/protocol/model.ts'

const RESULT: OperationResult = { type: 'transacted', succeeded: true, revision: 7n }
const ANSWERED: CopyOutcome = { type: 'answered', answer: { type: 'result', result: RESULT } }
const LOST: CopyOutcome = { type: 'lost' }
const REFUSED: CopyOutcome = { type: 'refused' }
const NOT_LEADER = failed({ code: 'not-leader' })
const BUSY = failed({ code: 'busy' })
const UNKNOWN = failed({ code: 'unknown' })
const DENIED = failed({ code: 'denied', reason: 'no' })
const SESSION_LOST: CopyOutcome = {
  type: 'answered',
  answer: { type: 'result', result: { type: 'refused', why: { code: 'session-lost' } } },
}

function failed(why: Extract<PrimaryAnswer, { type: 'failed' }>['why']): CopyOutcome {
  return { type: 'answered', answer: { type: 'failed', why } }
}

function opened(id = 100): ClientSession {
  const session = new ClientSession()
  session.opened(id)
  return session
}

/** Sends one attempt and returns its sequence numbers. */
function send(session: ClientSession, ticket: Ticket): { sequence: number; below: number } {
  const departure = session.depart(ticket)
  if (departure.type !== 'numbered') throw new Error(departure.type)
  return { sequence: departure.sequence, below: departure.answeredBelow }
}

describe('a session', () => {
  it('must be open before anything is sent', () => {
    const session = new ClientSession()
    const ticket = newTicket()
    expect(session.depart(ticket)).toEqual({ type: 'no-session' })
    expect(session.givenUp(ticket)).toBe(false)
    session.opened(5)
    expect(session.depart(newTicket())).toEqual({
      type: 'numbered',
      session: 5,
      sequence: 1,
      answeredBelow: 1,
    })
  })

  it('numbers operations in send order, and keeps the number on retries', () => {
    const session = opened()
    const [one, two] = [newTicket(), newTicket()]
    expect(send(session, one).sequence).toBe(1)
    expect(send(session, two).sequence).toBe(2)
    expect(session.returned(one, LOST)).toEqual({ type: 'repeat' })
    expect(send(session, one).sequence).toBe(1)
  })

  it('reports the sequence number below which it has all responses', () => {
    const session = opened()
    const tickets = [newTicket(), newTicket(), newTicket()] as const
    for (const ticket of tickets) expect(send(session, ticket).below).toBe(1)
    session.returned(tickets[1], ANSWERED)
    expect(send(session, newTicket()).below).toBe(1)
    session.returned(tickets[0], ANSWERED)
    expect(send(session, newTicket()).below).toBe(3)
    session.returned(tickets[2], NOT_LEADER)
    expect(send(session, tickets[2]).below).toBe(3)
    session.givenUp(tickets[2])
    expect(send(session, newTicket()).below).toBe(4)
  })

  it('limits in-flight operations by sequence span, as the server keeps no more results', () => {
    expect(SESSION_WINDOW).toBeLessThanOrEqual(SESSION_RESULTS_MAX)
    const session = opened()
    const tickets = Array.from({ length: SESSION_WINDOW }, newTicket)
    for (const ticket of tickets) send(session, ticket)
    const more = newTicket()
    expect(session.depart(more)).toEqual({ type: 'full' })
    for (const ticket of tickets.slice(1)) session.returned(ticket, ANSWERED)
    expect(session.depart(more)).toEqual({ type: 'full' })
    session.returned(tickets[0] as Ticket, ANSWERED)
    expect(send(session, more).sequence).toBe(SESSION_WINDOW + 1)
  })

  it('allows a retry even when its window is full', () => {
    const session = opened()
    const tickets = Array.from({ length: SESSION_WINDOW }, newTicket)
    for (const ticket of tickets) send(session, ticket)
    session.returned(tickets[0] as Ticket, LOST)
    expect(send(session, tickets[0] as Ticket).sequence).toBe(1)
  })

  it('passes results on', () => {
    const session = opened()
    const ticket = newTicket()
    send(session, ticket)
    expect(session.returned(ticket, ANSWERED)).toEqual({ type: 'result', result: RESULT })
  })

  it.each([
    ['was not delivered', REFUSED],
    ['is told not to be for this member', NOT_LEADER],
    ['is told to come later', BUSY],
  ])('knows that an attempt was not executed if it %s', (_what, outcome) => {
    const session = opened()
    const ticket = newTicket()
    send(session, ticket)
    expect(session.returned(ticket, outcome)).toEqual({ type: 'repeat' })
    expect(session.givenUp(ticket)).toBe(false)
  })

  it.each([
    ['was lost', LOST],
    ['was proposed by a leader that lost', UNKNOWN],
    ['got an answer to something else', { type: 'answered', answer: { type: 'done' } } as const],
  ])('does not know whether an attempt was executed if it %s', (_what, outcome) => {
    const session = opened()
    const ticket = newTicket()
    send(session, ticket)
    expect(session.returned(ticket, outcome)).toEqual({ type: 'repeat' })
    send(session, ticket)
    expect(session.returned(ticket, NOT_LEADER)).toEqual({ type: 'repeat' })
    expect(session.givenUp(ticket)).toBe(true)
  })

  it('does not know the outcome of an attempt in flight', () => {
    const session = opened()
    const ticket = newTicket()
    send(session, ticket)
    expect(session.givenUp(ticket)).toBe(true)
  })

  it('passes a refusal on, unless an earlier attempt may have been executed', () => {
    const session = opened()
    const [sure, doubtful] = [newTicket(), newTicket()]
    send(session, sure)
    expect(session.returned(sure, DENIED)).toMatchObject({
      type: 'failed',
      why: { code: 'denied' },
    })
    send(session, doubtful)
    session.returned(doubtful, LOST)
    send(session, doubtful)
    expect(session.returned(doubtful, DENIED)).toEqual({ type: 'unknown' })
  })
})

describe('a session that the server has evicted', () => {
  it('retries an operation known not to have run in the next session', () => {
    const session = opened()
    const [refused, fresh] = [newTicket(), newTicket()]
    send(session, refused)
    session.returned(refused, NOT_LEADER)
    send(session, refused)
    expect(session.returned(refused, SESSION_LOST)).toEqual({ type: 'repeat' })
    expect(session.id).toBeUndefined()
    expect(session.depart(refused)).toEqual({ type: 'no-session' })
    session.opened(200)
    expect(session.depart(fresh)).toMatchObject({ session: 200, sequence: 1 })
    expect(session.depart(refused)).toMatchObject({ session: 200, sequence: 2 })
  })

  it('gives up on an operation that may have been executed', () => {
    const session = opened()
    const ticket = newTicket()
    send(session, ticket)
    session.returned(ticket, LOST)
    send(session, ticket)
    expect(session.returned(ticket, SESSION_LOST)).toEqual({ type: 'unknown' })
  })

  it('also gives up on it when another operation detected the eviction', () => {
    const session = opened()
    const [doubtful, other] = [newTicket(), newTicket()]
    send(session, doubtful)
    session.returned(doubtful, LOST)
    send(session, other)
    session.returned(other, SESSION_LOST)
    expect(session.depart(doubtful)).toEqual({ type: 'unknown' })
    session.opened(200)
    expect(session.depart(doubtful)).toEqual({ type: 'unknown' })
  })

  it('is dropped only once: its late responses do not end the next session', () => {
    const session = opened()
    const [one, two] = [newTicket(), newTicket()]
    send(session, one)
    send(session, two)
    session.returned(one, SESSION_LOST)
    session.opened(200)
    expect(send(session, one)).toEqual({ sequence: 1, below: 1 })
    expect(session.returned(two, SESSION_LOST)).toEqual({ type: 'repeat' })
    expect(session.id).toBe(200)
    expect(send(session, two)).toEqual({ sequence: 2, below: 1 })
  })

  it('ignores a late response from the old session for a reused sequence number', () => {
    const session = opened()
    const [old, lost] = [newTicket(), newTicket()]
    send(session, old)
    send(session, lost)
    session.returned(lost, SESSION_LOST)
    session.opened(200)
    const fresh = newTicket()
    expect(send(session, fresh).sequence).toBe(1)
    session.returned(old, ANSWERED)
    expect(session.answeredBelow).toBe(1)
  })
})
