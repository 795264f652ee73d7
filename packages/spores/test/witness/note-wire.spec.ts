import { expect, it } from 'vitest'
import type { VoterReport } from '../../src/core/witness/pair-standing.ts'
import { isSameNews, type Note } from '../../src/witness/note-wire.ts'

const NEWEST = { number: 1, at: 1, bytes: Uint8Array.of(1) }
const PROBES = { asked: 1, answered: 1, written: 1, isShared: true }
const REPORT: VoterReport = {
  third: '@third/nas/one',
  other: 'b/1',
  isSettled: true,
  isAlone: false,
  vote: 'free',
  newest: NEWEST,
  trouble: { why: 'place-away' },
  troubleMs: 0,
  slowestMs: 1,
  probes: PROBES,
}
const NOTE: Note = { from: 'a/1', isLeaving: false, places: ['nas'], reports: [REPORT] }

/** Other values for every field, so that a new field cannot be forgotten. */
type Changes<Value> = { readonly [Field in keyof Required<Value>]: readonly Value[Field][] }

function variantsOf<Value>(value: Value, changes: Partial<Changes<Value>>): Value[] {
  return Object.entries(changes).flatMap(([field, others]) =>
    (others as unknown[]).map((other) => ({ ...value, [field]: other })),
  )
}

it('every change of a note is news, except the duration of a trouble', () => {
  const probes = { asked: [2], answered: [2], written: [2], isShared: [false] }
  const reports = variantsOf(REPORT, {
    third: ['@third/nas/two'],
    other: ['c/1'],
    isSettled: [false],
    isAlone: [true],
    vote: ['mine'],
    newest: [undefined, ...variantsOf(NEWEST, { number: [2], bytes: [Uint8Array.of(2)] })],
    trouble: [undefined, { why: 'place-full' }, { why: 'place-away', error: 'refused' }],
    troubleMs: [],
    slowestMs: [2],
    probes: variantsOf(PROBES, probes satisfies Changes<VoterReport['probes']>),
  } satisfies Changes<VoterReport>)
  const notes = variantsOf(NOTE, {
    from: ['a/2'],
    isLeaving: [true],
    places: [[], ['other']],
    reports: [[], ...reports.map((report) => [report])],
  } satisfies Changes<Note>)
  expect(notes.filter((note) => isSameNews(note, NOTE) || isSameNews(NOTE, note))).toEqual([])
  expect(
    isSameNews(structuredClone(NOTE), { ...NOTE, reports: [{ ...REPORT, troubleMs: 9 }] }),
  ).toBe(true)
})
