/** Checks random I/O with random power failures against a model of each block. */
import assert from 'node:assert/strict'
import { shortOrLong } from '@mycelium/test-support/long-form'
import * as fc from 'fast-check'
import { afterEach, beforeEach, test, vi } from 'vitest'
import { BLOCK_BYTES, QUIET_MS, REGION_BLOCKS } from '../src/constants.ts'
import { losePower, memoryFiles, openUnreliable } from './file-volume-kit.ts'

const SECTOR_BYTES = 512
const REGIONS = 4
/** I/O clusters around these blocks, so that it crosses region boundaries and writes overlap. */
const PLACES = [0, REGION_BLOCKS - 2, REGION_BLOCKS + 9, 2 * REGION_BLOCKS - 1, 3 * REGION_BLOCKS]
const BLOCKS_MAX = 5

const change = fc.record({
  type: fc.constantFrom('write', 'write', 'zeroes', 'allocated zeroes', 'discard'),
  first: fc.tuple(fc.constantFrom(...PLACES), fc.nat(4)).map(([place, more]) => place + more),
  count: fc.integer({ min: 1, max: BLOCKS_MAX }),
  isFua: fc.boolean(),
})
const step = fc.record({
  changes: fc.array(change, { maxLength: 6 }),
  then: fc.constantFrom('nothing', 'flush', 'quiet', 'reopen', 'power loss', 'power loss at work'),
  /** The number of turns for which the I/O runs before the power fails. */
  turns: fc.nat(60),
  chances: fc.array(fc.boolean(), { minLength: 1, maxLength: 20 }),
})

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }))
afterEach(() => void vi.useRealTimers())

/** What each block may hold, now or after a power loss. The last one is the newest. */
class Model {
  readonly #possible = new Map<number, Uint8Array[]>()

  of(block: number): Uint8Array[] {
    const found = this.#possible.get(block) ?? [new Uint8Array(BLOCK_BYTES)]
    this.#possible.set(block, found)
    return found
  }

  /** Checks that each sector that was read has one of its possible values. */
  check(block: number, found: Uint8Array): void {
    for (let at = 0; at < BLOCK_BYTES; at += SECTOR_BYTES) {
      const sector = found.subarray(at, at + SECTOR_BYTES)
      const isPossible = this.of(block).some(
        (bytes) => Buffer.compare(bytes.subarray(at, at + SECTOR_BYTES), sector) === 0,
      )
      assert.ok(isPossible, `block ${block}, byte ${at} is ${found[at]}`)
    }
  }

  settle(block: number, found: Uint8Array): void {
    this.#possible.set(block, [found])
  }

  get blocks(): readonly number[] {
    return [...this.#possible.keys()]
  }
}

test('a power loss never loses durable data or makes a block look corrupt', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 12 }), async (steps) => {
      const files = memoryFiles()
      const sizeBytes = REGIONS * REGION_BLOCKS * BLOCK_BYTES
      // The checksum cache is so small that regions are evicted and reloaded.
      const open = () => openUnreliable(files, { sizeBytes, regionsMax: 2 })
      const model = new Model()
      let opened = open()
      let tag = 0
      const checkAll = async (isDurable: boolean, blocks = model.blocks): Promise<void> => {
        for (const block of blocks) {
          const found = new Uint8Array(BLOCK_BYTES)
          await opened.volume.read(block * BLOCK_BYTES, found)
          model.check(block, found)
          if (isDurable) model.settle(block, found)
        }
      }
      for (const { changes, then, turns, chances } of steps) {
        const { volume } = opened
        const work = changes.map(async ({ type, first, count, isFua: fua }) => {
          const bytes = new Uint8Array(count * BLOCK_BYTES)
          if (type === 'write') bytes.fill((tag = (tag % 255) + 1))
          for (let at = 0; at < count; at++) {
            model.of(first + at).push(bytes.subarray(at * BLOCK_BYTES, (at + 1) * BLOCK_BYTES))
          }
          const range = [first * BLOCK_BYTES, bytes.length] as const
          if (type === 'write') await volume.write(range[0], bytes, { fua })
          else if (type === 'discard') await volume.discard(...range)
          else await volume.writeZeroes(...range, { fua, unmap: type === 'zeroes' })
        })
        let chance = 0
        const isKept = (): boolean => chances[chance++ % chances.length] === true
        if (then === 'power loss at work') {
          const settled = Promise.allSettled(work)
          for (let turn = 0; turn < turns; turn++) await Promise.resolve()
          await losePower(opened, isKept)
          await settled
          opened = open()
          await checkAll(true)
          continue
        }
        await Promise.all(work)
        await checkAll(false)
        const [alone] = changes.length === 1 ? changes : []
        if (alone?.isFua === true && alone.type !== 'discard') {
          await checkAll(
            true,
            Array.from({ length: alone.count }, (_, at) => alone.first + at),
          )
        }
        if (then === 'flush') {
          await volume.flush()
          await checkAll(true)
        } else if (then === 'quiet') {
          vi.advanceTimersByTime(2 * QUIET_MS)
        } else if (then === 'reopen') {
          await volume[Symbol.asyncDispose]()
          opened = open()
          await checkAll(true)
        } else if (then === 'power loss') {
          await losePower(opened, isKept)
          opened = open()
          await checkAll(true)
        }
      }
      await opened.volume[Symbol.asyncDispose]()
    }),
    { numRuns: shortOrLong(20, 60) },
  )
})
