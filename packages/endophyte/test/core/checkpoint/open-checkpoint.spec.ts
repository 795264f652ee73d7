import { expect, test } from 'vitest'
import { OpenCheckpoint } from '../../../src/core/checkpoint/open-checkpoint.ts'

const MEBIBYTE = 2 ** 20
const UNWATCHED = { now: 0, maxDelayMs: 250, limitsPages: false, hasClients: false }

test('a guest without clients is neither counted nor interrupted', () => {
  const open = new OpenCheckpoint(0)
  open.counted(900 * MEBIBYTE, 0)
  expect([open.countAt(UNWATCHED), open.isDue(UNWATCHED)]).toEqual([Infinity, false])
})

test('with a small buffer, its checkpoint is due before it outgrows that', () => {
  const open = new OpenCheckpoint(0)
  const facts = { ...UNWATCHED, bufferBytes: 64 * MEBIBYTE }
  let [now, mebibytes] = [0, 0]
  while (mebibytes <= 64 && !open.isDue({ ...facts, now })) {
    now = Math.max(now, open.countAt({ ...facts, now }))
    mebibytes = now / 2
    open.counted(mebibytes * MEBIBYTE, now)
  }
  expect(mebibytes).toBeGreaterThanOrEqual(32)
  expect(mebibytes).toBeLessThanOrEqual(64)
})
