import { expect, test } from 'vitest'
import {
  findSnapshot,
  newSnapshotId,
  withNewSnapshot,
  withoutSnapshot,
  withTakenSnapshot,
} from '../../../src/component/snapshots/entries.ts'
import { type SnapshotEntry, USER_SNAPSHOTS_MAX } from '../../../src/core/snapshot-list.ts'

const NOW = Date.UTC(2027, 0, 3, 4, 5, 6)
const entry = (name: string): SnapshotEntry => ({
  id: name,
  name,
  time: NOW,
  reason: 'user',
  sizeBytes: 1,
})
const disk = (...snapshots: SnapshotEntry[]) => ({ name: 'web', snapshots })
const USER = { id: 'new', reason: 'user' } as const

test('a new entry is named by its reason and time, and can be used once it is taken', () => {
  const snapshots = withNewSnapshot(disk(), { ...USER, details: 1 }, NOW + 0.5)
  const name = 'snapshot-20270103-040506'
  expect(snapshots).toEqual([{ ...USER, name, time: NOW, details: 1 }])
  expect(() => findSnapshot(disk(...snapshots), name, NOW)).toThrow('has no snapshot')
  const taken = withTakenSnapshot(disk(...snapshots), { id: 'new', sizeBytes: 4096 })
  expect(findSnapshot(disk(...taken), name, NOW).sizeBytes).toBe(4096)
  const [before] = withNewSnapshot(disk(), { id: 'new', reason: 'deploy' }, NOW)
  expect(before?.name).toBe('before-deploy-20270103-040506')
})

test('a repeated write adds nothing, and a new attempt replaces an unfinished one', () => {
  const first = withNewSnapshot(disk(), { ...USER, name: 'a' }, NOW)
  expect(withNewSnapshot(disk(...first), { ...USER, name: 'a' }, NOW)).toEqual(first)
  const second = withNewSnapshot(disk(...first), { ...USER, id: 'other', name: 'a' }, NOW)
  expect(second.map(({ id }) => id)).toEqual(['other'])
  expect(() => withTakenSnapshot(disk(...second), { id: 'new', sizeBytes: 1 })).toThrow('meanwhile')
})

test('a name must be well formed and free', () => {
  const named = (name: string) => () => withNewSnapshot(disk(entry('a')), { ...USER, name }, NOW)
  expect(named('a')).toThrow('already')
  for (const name of ['', '-a', 'a/b', 'x'.repeat(65)])
    expect(named(name)).toThrow('must be 1 to 64')
  expect(named('x'.repeat(64))()).toHaveLength(2)
})

test('the limit applies only to the snapshots of users', () => {
  const all = Array.from({ length: USER_SNAPSHOTS_MAX }, (_, at) => entry(`s${at}`))
  expect(withNewSnapshot(disk(...all.slice(1)), USER, NOW)).toHaveLength(USER_SNAPSHOTS_MAX)
  expect(() => withNewSnapshot(disk(...all), USER, NOW)).toThrow('the limit')
  const backup = { ...USER, reason: 'backup' } as const
  expect(withNewSnapshot(disk(...all), backup, NOW)).toHaveLength(USER_SNAPSHOTS_MAX + 1)
})

test('the snapshots of an unfinished rollback cannot be removed', () => {
  const rolling = { ...disk(...['a', 'b', 'c'].map(entry)), rollback: { to: 'a', undo: 'c' } }
  expect(withoutSnapshot(rolling, 'b')).toEqual(['a', 'c'].map(entry))
  for (const id of ['a', 'c']) expect(() => withoutSnapshot(rolling, id)).toThrow('rollback')
})

test('each id is new', () => {
  expect(newSnapshotId()).not.toBe(newSnapshotId())
})
