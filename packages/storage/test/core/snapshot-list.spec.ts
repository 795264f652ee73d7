import { expect, test } from 'vitest'
import {
  freeSnapshotName,
  keptSnapshots,
  type SnapshotEntry,
  type SnapshotList,
  type SnapshotReason,
  takenSnapshots,
} from '../../src/core/snapshot-list.ts'

const HOUR_MS = 3_600_000
const WEEK_MS = 7 * 24 * HOUR_MS

const begun = (id: string, reason: SnapshotReason): SnapshotEntry => ({
  id,
  name: id,
  time: 0,
  reason,
})
const taken = (id: string, reason: SnapshotReason) => ({ ...begun(id, reason), sizeBytes: 4096 })
const kept = (list: SnapshotList, now: number): string =>
  keptSnapshots(list, now)
    .map(({ id }) => id)
    .join('')

test('only snapshots of users and backups outlast a week', () => {
  const snapshots = [
    taken('u', 'user'),
    taken('b', 'backup'),
    taken('c', 'clone'),
    taken('d', 'deploy'),
  ]
  expect([kept({ snapshots }, WEEK_MS - 1), kept({ snapshots }, WEEK_MS)]).toEqual(['ubcd', 'ub'])
  expect(kept({}, 0)).toBe('')
})

test('the last three from before a change stay, counting only those that are taken', () => {
  const snapshots = [taken('a', 'deploy'), taken('b', 'update'), taken('c', 'rollback')]
  expect(kept({ snapshots: [...snapshots, begun('d', 'deploy')] }, 0)).toBe('abcd')
  expect(kept({ snapshots: [...snapshots, taken('d', 'deploy')] }, 0)).toBe('bcd')
})

test('an entry that was never taken cannot be used, and expires after an hour', () => {
  const snapshots = [begun('a', 'user')]
  expect([kept({ snapshots }, HOUR_MS - 1), kept({ snapshots }, HOUR_MS)]).toEqual(['a', ''])
  expect(takenSnapshots({ snapshots }, 0)).toEqual([])
})

test('the snapshots of an unfinished rollback never expire', () => {
  const snapshots = [taken('a', 'deploy'), taken('b', 'deploy'), begun('c', 'rollback')]
  expect(kept({ snapshots, rollback: { to: 'a', undo: 'c' } }, WEEK_MS)).toBe('ac')
})

test('a name that is taken gets the first free number', () => {
  const entries = [taken('a', 'user'), taken('a-2', 'user')]
  expect(['a', 'b'].map((stem) => freeSnapshotName(entries, stem))).toEqual(['a-3', 'b'])
})
