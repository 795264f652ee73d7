import { expect, it } from 'vitest'
import {
  type FileMerge,
  mergeFiles,
  mergeLines,
  pathsToSurvey,
  type TakenFile,
} from '../../../src/core/apply/file-merge.ts'
import { filesOf } from '../../engine/engine-kit.ts'

/** Parses a state such as `d/a=1 d/b=2`. */
const parse = (state: string) =>
  filesOf(Object.fromEntries(state.split(' ').map((one) => one.split('=') as [string, string])))
const first = (state: string): FileMerge =>
  mergeFiles(
    { here: parse(state), taken: [], writable: [] },
    { marks: new Map(), counts: new Map() },
  )

/** Merges the local and the guest's files. Services may write to `d`. */
function merge(
  taken: readonly TakenFile[],
  { here, there }: { here: string; there: string },
): FileMerge {
  const sides = { here: parse(here), taken, writable: ['d'] }
  const seen = first(there).after.filter(({ path }) => pathsToSurvey(sides).includes(path))
  return mergeFiles(sides, {
    marks: new Map(seen.map(({ path, marks }) => [path, marks[0]!])),
    counts: new Map(),
  })
}

const outcome = ({ put, remove, conflicts, left }: FileMerge): string =>
  Object.entries({ put: put.map(({ path }) => path), remove, conflicts, left })
    .flatMap(([verb, paths]) => (paths.length > 0 ? [verb, ...paths] : []))
    .join(' ')

it.each([
  ['a=1', 'a=2', 'a=1', 'put a'],
  ['a=1', 'a=1', 'a=2', ''],
  ['a=1', 'a=1', 'b=1', ''],
  ['a=1', 'a=2', 'a=2', ''],
  ['a=1', 'a=2', 'a=3', 'conflicts a'],
  ['a=1', 'a=2', 'b=1', 'put a'],
  ['a=1', 'a=1 b=1', 'b=2', 'conflicts b'],
  ['a=1', 'a=2', 'a/b=1', 'conflicts a'],
  ['a=1 b=1', 'a=1', 'b=2', 'left b'],
  ['d/a=1 d/b=1', 'd/a=1', 'd/b=1', 'remove d/b'],
  ['a=1 d/b=1', 'a=1', 'd/b=1', 'left d/b'],
  ['d/a=1 d/b=1 d/c=1', 'd/a=1', 'd/b=1 d/c=2', 'left d/b d/c'],
  ['a=1', 'a=1 d/PG_VERSION=1', 'd/x=1', 'put d/PG_VERSION'],
  ['d/ibdata1=1 d/a=1', 'd/ibdata1=1 d/log/b=1', 'd/ibdata1=1 d/a=1', 'conflicts d left d/a'],
  ['d/db=1', 'd/db=1 d/db-wal=1 d/a=1', 'd/db=2', 'put d/a conflicts d/db'],
  ['d/db=1', 'd/db=2', 'd/db=1 d/db-wal=1', 'conflicts d/db'],
])('base %s, local %s, guest %s: %s', (taken, here, there, expected) => {
  expect(outcome(merge(first(taken).after, { here, there }))).toBe(expected)
})

it('reverts what a killed apply may have written', () => {
  const state = 'a=1 b=1'
  const { during } = merge(first(state).after, { here: 'a=2 c=2', there: state })
  expect(outcome(merge(during, { here: state, there: state }))).toBe('')
  expect(outcome(merge(during, { here: state, there: 'a=2 c=2' }))).toBe('put a b remove c')
})

it('uploads the rest of a partly uploaded database', () => {
  const here = 'd/PG_VERSION=1 d/a=1'
  expect(outcome(merge(first(here).during, { here, there: 'd/PG_VERSION=1' }))).toBe('put d/a')
})

it('lists at most 20 files per line', () => {
  const state = Array.from({ length: 21 }, (_, index) => `f${index}=1`).join(' ')
  expect(mergeLines(first(state)).changes.join()).toMatch(/f19 and 1 more: uploaded$/)
})
