import { expect, test } from 'vitest'
import * as z from 'zod'
import { newSnapshotId } from '../../../src/component/snapshots/entries.ts'
import {
  snapshotListFields,
  snapshotView,
} from '../../../src/component/definitions/snapshot-schemas.ts'

const list = z.object(snapshotListFields())
const entry = { id: newSnapshotId(), name: 'Monday.1', time: 1, reason: 'user' }

test('a definition may lack the list, and keeps the fields of a later version', () => {
  const full = { snapshots: [{ ...entry, later: 1 }], rollback: { to: entry.id, undo: entry.id } }
  expect([list.parse({}), list.parse(full)]).toEqual([{}, full])
})

test.for([{ id: '../x' }, { name: '' }, { time: 0.5 }])('an entry with %j is refused', (wrong) => {
  expect(list.safeParse({ snapshots: [{ ...entry, ...wrong }] }).success).toBe(false)
})

test('only a snapshot that has been taken has a view', () => {
  const views = [{}, { sizeBytes: 4096 }].map((size) => ({ ...entry, ...size, nodes: [] }))
  expect(views.map((view) => snapshotView.safeParse(view).success)).toEqual([false, true])
})
