/** Checks random, often overlapping, byte-level I/O against a model. */
import assert from 'node:assert/strict'
import { createMemoryDisk } from '@mycelium/interface/testing'
import * as fc from 'fast-check'
import { test } from 'vitest'
import { createByteAccess } from '../src/byte-access.ts'

const BLOCK_BYTES = 8
const SIZE = 8 * BLOCK_BYTES

const change = fc.record({
  type: fc.constantFrom('write', 'zeroes', 'discard'),
  ends: fc.tuple(fc.nat(SIZE), fc.nat(SIZE)),
  turns: fc.nat(3),
})

test('every byte reads as its last written value, or zero', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.array(change, { minLength: 1, maxLength: 8 }), { maxLength: 6 }),
      async (steps) => {
        const disk = createMemoryDisk({ sizeBytes: SIZE, blockBytes: BLOCK_BYTES })
        const volume = disk.open({ writer: 1n })
        const access = createByteAccess(volume)
        const model = new Uint8Array(SIZE)
        let calls = 0
        disk.onOperation = async () => {
          for (let turn = (calls++ * 5) % 7; turn > 0; turn--) await Promise.resolve()
        }
        for (const [index, changes] of steps.entries()) {
          // The changes of one step run concurrently and share blocks, but no bytes.
          const taken = new Uint8Array(SIZE)
          await Promise.all(
            changes.map(async ({ type, ends }, at) => {
              const [start, end] = ends.toSorted((a, b) => a - b) as [number, number]
              if (taken.subarray(start, end).includes(1)) return
              taken.fill(1, start, end)
              if (type === 'discard') {
                await access.discard(start, end - start)
                // Discarded data is unspecified. Here it reads as zeroes, but only in whole blocks.
                const [first, last] = [Math.ceil(start / 8) * 8, Math.floor(end / 8) * 8]
                if (last > first) model.fill(0, first, last)
              } else if (type === 'zeroes') {
                model.fill(0, start, end)
                await access.writeZeroes(start, end - start)
              } else {
                const tag = 1 + index * 16 + at
                model.fill(tag, start, end)
                await access.write(start, new Uint8Array(end - start).fill(tag))
              }
            }),
          )
          const found = new Uint8Array(SIZE)
          await volume.read(0, found)
          assert.deepEqual(found, model)
          for (const { ends } of changes) {
            const [start, end] = ends.toSorted((a, b) => a - b) as [number, number]
            const part = new Uint8Array(end - start)
            await access.read(start, part)
            assert.deepEqual(part, model.subarray(start, end))
            let at = start
            for (const { length, kind } of await access.extents(start, end - start)) {
              if (kind !== 'data') assert.ok(model.subarray(at, at + length).every((b) => b === 0))
              at += length
            }
            assert.equal(at, end)
          }
        }
      },
    ),
    { numRuns: 400 },
  )
})
