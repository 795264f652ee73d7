import { checkBlockRange } from '@mycelium/interface'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  costOf,
  type DiskWrite,
  groupWrites,
  WRITE_HEAD_BYTES,
} from '../../../src/core/disk/disk-write.ts'

const BLOCK = 512
const BLOCKS = 16
const DISK = { sizeBytes: BLOCKS * BLOCK, blockBytes: BLOCK }

const write = fc
  .record({ first: fc.nat(7), count: fc.integer({ min: 1, max: 8 }), seed: fc.nat(9) })
  .map(({ first, count, seed }): DiskWrite => {
    const [offset, length] = [first * BLOCK, count * BLOCK]
    // Seed 0 gives a write of zeroes, which carries no bytes.
    return seed === 0
      ? { offset, length }
      : { offset, length, bytes: new Uint8Array(length).map((_, at) => at + seed) }
  })

/** Applies writes like a volume, which accepts only whole blocks. */
function apply(writes: readonly DiskWrite[]): Uint8Array {
  const disk = new Uint8Array(DISK.sizeBytes).fill(255)
  for (const { offset, length, bytes } of writes) {
    checkBlockRange(DISK, offset, length)
    expect(bytes?.length ?? length).toBe(length)
    if (bytes) disk.set(bytes, offset)
    else disk.fill(0, offset, offset + length)
  }
  return disk
}

test('grouping writes preserves their effect, and no group exceeds the size limit', async () => {
  // The size limit ranges from one block per group to all blocks in one group.
  const room = fc.integer({ min: WRITE_HEAD_BYTES + BLOCK, max: 20 * BLOCK })
  await fc.assert(
    fc.property(fc.array(write), room, (writes, bytesMax) => {
      const groups = [...groupWrites(writes, { bytesMax, blockBytes: BLOCK })]
      expect(Buffer.compare(apply(groups.flat()), apply(writes))).toBe(0)
      for (const group of groups) {
        expect(group.length).toBeGreaterThan(0)
        expect(group.reduce((sum, one) => sum + costOf(one), 0)).toBeLessThanOrEqual(bytesMax)
      }
    }),
    { numRuns: 1_000 },
  )
})
