/** Tests the limit of a standby's backlog, and the syncs of a batch. */
import { expect, test } from 'vitest'
import type { DiskWrite } from '../../../src/core/disk/disk-write.ts'
import { WRITE_BACK_LIMITS, WriteBackCore } from '../../../src/core/disk/write-back.ts'

const MEBIBYTE = 2 ** 20
const DATA = new Uint8Array(32 * MEBIBYTE)

const write = (length: number, offset = 0): DiskWrite => {
  return { offset, length, bytes: DATA.subarray(0, length) }
}

/** Stores a write on an empty disk in that time, and returns the types of the steps. */
function store(core: WriteBackCore, one: DiskWrite, ms: number): string[] {
  core.add(1, [one])
  const steps = core.plan(core.begin(), 0)
  core.committed()
  core.end(ms)
  return steps.map(({ type }) => type)
}

/** Returns true if a backlog is acknowledged at once after batches with these sizes and times. */
function accepts(bytes: number, ...batches: readonly (readonly [number, number])[]): boolean {
  const core = new WriteBackCore({ epoch: 0 }, 0)
  for (const [length, ms] of batches) store(core, write(length), ms)
  core.add(2, [write(bytes)])
  return core.mayAcknowledge(true)
}

test('the backlog is what the disk has stored in 150 ms', () => {
  const [slow, fast] = [[2 * MEBIBYTE, 300] as const, [10 * MEBIBYTE, 50] as const]
  expect([accepts(4_096), accepts(MEBIBYTE)]).toEqual([true, false])
  expect([accepts(MEBIBYTE, slow), accepts(2 * MEBIBYTE, slow)]).toEqual([true, false])
  expect([accepts(30 * MEBIBYTE, fast), accepts(31 * MEBIBYTE, fast)]).toEqual([true, false])
  expect(accepts(2 * MEBIBYTE, fast, slow)).toBe(false)
  // A small batch is no measure of the speed.
  expect(accepts(30 * MEBIBYTE, fast, [4_096, 5])).toBe(true)
})

test('a small write is committed by one append, also over zeroes', () => {
  const core = new WriteBackCore({ epoch: 0 }, 0)
  expect(store(core, write(65_536), 1)).toEqual(['append', 'committed', 'write'])
})

test('a long file needs one mark for many batches, and the marks go when it has ended', () => {
  const core = new WriteBackCore({ epoch: 0 }, 0)
  const direct = ['write', 'sync', 'lighten', 'append', 'committed', 'write']
  expect(store(core, write(MEBIBYTE), 1)).toEqual(['store', 'append', ...direct])
  expect(store(core, write(MEBIBYTE, MEBIBYTE), 1)).toEqual(direct)
  expect(core.tidy(0, WRITE_BACK_LIMITS.quietMs - 1)).toEqual([])
  expect(core.tidy(0, WRITE_BACK_LIMITS.quietMs).at(-1)).toEqual({
    type: 'store',
    state: { epoch: 1 },
  })
})
