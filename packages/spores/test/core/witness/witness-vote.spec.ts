/** Tests the witness's vote while one machine of a pair holds it. */
import { expect, it } from 'vitest'
import {
  GIVE_BACK_MS,
  WitnessVote,
  NO_ENTRY,
  type Observation,
} from '../../../src/core/witness/witness-vote.ts'

const TO_THIRD = { from: 'a', to: 'third', term: 2 }
const APPEND = { ...TO_THIRD, type: 'append', previous: NO_ENTRY, entries: [], commit: 0 } as const
const BEAT = { ...TO_THIRD, type: 'heartbeat', commit: 0, round: 1 } as const
const HELD = { number: 2, holder: 'a', life: 'life', end: NO_ENTRY, at: 0 }
const durable = { term: 2, index: 10 }
const BACK: Observation = {
  leader: 'a',
  term: 2,
  durable,
  agreed: durable,
  match: 10,
  matchTerm: 2,
  isAlone: false,
  isFit: true,
  isDiskHung: false,
  isWitnessHealthy: true,
  unixMs: 0,
}

function holding(): WitnessVote {
  const vote = new WitnessVote({ self: 'a', other: 'b', life: 'life' })
  vote.learn(HELD)
  expect(vote.answer(APPEND, durable)).toMatchObject({ index: 10 })
  return vote
}

it('delays writes for a second, only for a nearly caught-up peer, and never leases', () => {
  const vote = holding()
  const more = { term: 2, index: 11 }
  vote.tick({ ...BACK, match: 9 }, 0)
  expect(vote.answer(APPEND, more)).toBeDefined()
  vote.tick(BACK, 100)
  expect(vote.answer(APPEND, more)).toBeUndefined()
  expect(vote.answer(BEAT, more)).toBeDefined()
  vote.tick(BACK, 100 + GIVE_BACK_MS)
  vote.tick(BACK, 200 + GIVE_BACK_MS)
  expect(vote.answer(APPEND, more)).toBeDefined()
  vote.tick({ ...BACK, match: 11 }, 3 * GIVE_BACK_MS)
  expect(vote.wanted).toMatchObject({ number: 3, holder: undefined, end: more })
  expect(vote.answer(BEAT, more)).toBeUndefined()
})

it.each<[string, Partial<Observation>, string]>([
  ['the other leads', { leader: 'b', match: 0 }, 'freeing'],
  ['a third machine leads', { leader: 'c' }, 'held'],
  ['the place fails', { isWitnessHealthy: false }, 'held'],
  ['the other has nothing of this term', { term: 3 }, 'paused'],
])('the state of a held witness vote when %s', (_, sight, hold) => {
  const vote = holding()
  vote.tick({ ...BACK, ...sight }, 0)
  expect(vote.hold).toBe(hold)
})

it('stops responding once its record is superseded or replaced', () => {
  const [followed, replaced] = [holding(), holding()]
  followed.learn({ ...HELD, number: 3, holder: 'b' })
  replaced.replaced()
  for (const vote of [followed, replaced]) {
    vote.learn(HELD) // a late answer
    expect(vote.answer(BEAT, durable)).toBeUndefined()
  }
})
