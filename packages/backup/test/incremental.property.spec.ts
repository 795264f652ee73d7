/** Checks chains of incremental backups against the disk, while it changes and grows. */
import assert from 'node:assert/strict'
import { shortOrLong } from '@mycelium/test-support/long-form'
import * as fc from 'fast-check'
import { test } from 'vitest'
import { BLOB_BYTES } from '../src/constants.ts'
import { type ByteRange, createRepository } from '../src/index.ts'
import { blankDisk, hashOf, noise, passphrase, restoredHashOf } from './backup-kit.ts'
import { newFolder } from './folders.ts'

const BLOCK_BYTES = 4_096
/** Sizes and offsets lie around the ends of pieces, and of a run of empty ones. */
const near = (...pieces: number[]) =>
  fc
    .tuple(fc.constantFrom(...pieces), fc.integer({ min: -1, max: 1 }))
    .map(([piece, blocks]) => Math.max(0, piece * BLOB_BYTES + blocks * BLOCK_BYTES))
const change = fc.record({
  offset: near(0, 1, 2, 16, 17),
  length: near(0, 1, 2),
  /** Few seeds make equal pieces likely. Without one, the range becomes zeroes. */
  seed: fc.option(fc.nat(2), { freq: 3 }),
})
const day = fc.record({
  growth: fc.oneof(fc.constant(0), near(0, 1, 16)),
  changes: fc.array(change, { maxLength: 3 }),
  isParentRemoved: fc.constantFrom(false, false, false, true),
})

test('every backup restores the disk as it was', async () => {
  await using repository = await createRepository(newFolder(), { passphrase })
  const days = fc.array(day, { minLength: 2, maxLength: 3 })
  const check = fc.property(near(0, 1, 17, 18), days, async (sizeBytes, days) => {
    const disk = blankDisk(sizeBytes)
    let since: string | undefined
    for (const { growth, changes, isParentRemoved } of days) {
      // The added part is not among the ranges: a backup must notice it by itself.
      await disk.resize(disk.sizeBytes + growth)
      const ranges: ByteRange[] = []
      for (const { offset, length, seed } of changes) {
        if (offset + length > disk.sizeBytes) continue
        if (seed === null) await disk.writeZeroes(offset, length)
        else await disk.write(offset, noise(seed, length))
        ranges.push({ offset, length })
      }
      if (since && isParentRemoved) await repository.remove(since)
      const changed = since === undefined ? undefined : { since, ranges }
      since = (await repository.save('disk', disk, { changed })).id
      assert.equal(await restoredHashOf(repository, since), await hashOf(disk))
    }
  })
  await fc.assert(check, { numRuns: shortOrLong(3, 100) })
}, 900_000)
