/** Tests blocks whose checksums have been saved, and blocks whose checksums have not. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, test, vi } from 'vitest'
import { DIRTY } from '../src/block-sums.ts'
import { BLOCK_BYTES, PAGE_BYTES, QUIET_MS, REGION_BLOCKS, REGION_BYTES } from '../src/constants.ts'
import { findDamage } from '../src/find-damage.ts'
import {
  type Files,
  losePower,
  memoryFiles,
  type Opened,
  openUnreliable,
  type Rest,
} from './file-volume-kit.ts'

const sizeBytes = 4 * REGION_BYTES
let files: Files
let opened: Opened
const open = (rest: Rest = {}): Opened => (opened = openUnreliable(files, { sizeBytes, ...rest }))

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  files = memoryFiles()
  open()
})
afterEach(async () => {
  await opened.volume[Symbol.asyncDispose]()
  vi.useRealTimers()
})

const block = (tag: number): Uint8Array => new Uint8Array(BLOCK_BYTES).fill(tag)
const write = (at: number, tag: number): Promise<void> =>
  opened.volume.write(at * BLOCK_BYTES, block(tag))
async function read(at: number): Promise<number | undefined> {
  const target = new Uint8Array(BLOCK_BYTES)
  await opened.volume.read(at * BLOCK_BYTES, target)
  assert.ok(target.every((byte) => byte === target[0]))
  return target[0]
}
const isDamaged = (reading: Promise<unknown>): Promise<void> =>
  assert.rejects(reading, { code: 'ERR_VOLUME_CORRUPT' })

async function sealOf(region: number): Promise<number | undefined> {
  const seal = new Uint32Array(1)
  await files.sums.read(new Uint8Array(seal.buffer), region * PAGE_BYTES)
  return seal[0]
}
/** Yields to the event loop until the condition holds. */
async function until(isTrue: () => Promise<boolean>): Promise<void> {
  while (!(await isTrue())) await new Promise((resolve) => void setImmediate(resolve))
}
const quiet = (): void => void vi.advanceTimersByTime(2 * QUIET_MS)

async function damage(): Promise<readonly number[]> {
  const found: number[] = []
  for await (const offset of findDamage(opened.volume)) found.push(offset / BLOCK_BYTES)
  return found
}

describe('corruption is detected', () => {
  test('after the volume was closed, including a misplaced block', async () => {
    for (const at of [1, 2, 3, 2_000]) await write(at, at % 251)
    await opened.volume[Symbol.asyncDispose]()
    const moved = new Uint8Array(BLOCK_BYTES)
    await files.image.read(moved, BLOCK_BYTES)
    await files.image.write(moved, 3 * BLOCK_BYTES)
    open()
    await opened.image.rot(2_000 * BLOCK_BYTES + 77)
    await isDamaged(read(3))
    await isDamaged(read(2_000))
    assert.equal(await read(1), 1)
    assert.deepEqual(await damage(), [3, 2_000])
  })

  test('after a power loss, in regions that were idle before it', async () => {
    await write(1, 1)
    await write(REGION_BLOCKS, 2)
    quiet()
    await until(async () => (await sealOf(0)) !== DIRTY && (await sealOf(1)) !== DIRTY)
    await write(REGION_BLOCKS, 3)
    await opened.volume.flush()
    await losePower(opened)
    open()
    await opened.image.rot(BLOCK_BYTES)
    await isDamaged(read(1))
    // The block's checksum is no longer known, so its content is accepted as found.
    await opened.image.rot(REGION_BLOCKS * BLOCK_BYTES)
    const target = new Uint8Array(BLOCK_BYTES)
    await opened.volume.read(REGION_BLOCKS * BLOCK_BYTES, target)
    assert.deepEqual([target[0], target[1]], [3 ^ 4, 3])
  })

  test('in the checksums: only their region is unreadable, until it is rewritten', async () => {
    await write(1, 1)
    await write(REGION_BLOCKS, 2)
    await opened.volume[Symbol.asyncDispose]()
    open()
    await opened.sums.rot(PAGE_BYTES + 100)
    await isDamaged(read(REGION_BLOCKS))
    assert.equal(await read(1), 1)
    const [extent] = await opened.volume.extents(REGION_BYTES, REGION_BYTES)
    assert.deepEqual(extent, { length: REGION_BYTES, kind: 'data' })
    assert.equal((await damage()).length, REGION_BLOCKS)
    await write(REGION_BLOCKS, 3)
    await opened.volume[Symbol.asyncDispose]()
    open()
    assert.equal(await read(REGION_BLOCKS), 3)
    await isDamaged(read(REGION_BLOCKS + 1))
  })

  test.each([
    ['data', 1, () => write(1, 1)],
    ['zeroes', 0, () => opened.volume.writeZeroes(0, BLOCK_BYTES, { unmap: false })],
    ['a block without a sum', REGION_BLOCKS, () => write(REGION_BLOCKS, 1)],
  ])('after a repair of %s that ran out of space', async (_, at, repair) => {
    await write(1, 1)
    await opened.sums.rot(PAGE_BYTES + 100)
    await opened.image.rot(at * BLOCK_BYTES)
    const full = Object.assign(new Error('no room'), { code: 'ENOSPC' })
    vi.spyOn(files.image, 'write').mockRejectedValueOnce(full)
    await assert.rejects(repair(), { code: 'ERR_VOLUME_FULL' })
    await isDamaged(read(at))
  })
})

test('a write that failed halfway leaves its blocks readable', async () => {
  await opened.volume.write(0, new Uint8Array(4 * BLOCK_BYTES).fill(1))
  const { image } = files
  vi.spyOn(image, 'write').mockImplementationOnce(async (source, position) => {
    await image.write(source.subarray(0, 2 * BLOCK_BYTES), position)
    throw Object.assign(new Error('no room'), { code: 'ENOSPC' })
  })
  const failing = opened.volume.write(0, new Uint8Array(4 * BLOCK_BYTES).fill(2))
  await assert.rejects(failing, { code: 'ERR_VOLUME_FULL', volume: 'test' })
  assert.deepEqual(await Promise.all([0, 1, 2, 3].map(read)), [2, 2, 1, 1])
})

test('a dirty mark is written after the pending seal that it replaces', async () => {
  await write(1, 1)
  const { sums } = files
  const original = sums.write.bind(sums)
  const held = Promise.withResolvers<void>()
  let isHeld = false
  const spy = vi.spyOn(sums, 'write').mockImplementation(async (source, position) => {
    if (source.length === 4 && !isHeld) {
      isHeld = true
      await held.promise
    }
    await original(source, position)
  })
  quiet()
  await until(async () => isHeld)
  const writing = write(1, 2)
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => void setImmediate(resolve))
  assert.equal(await read(2), 0)
  held.resolve()
  await writing
  assert.equal(await sealOf(0), DIRTY)
  spy.mockRestore()
})

test('checksums of at most regionsMax regions are cached in memory', async () => {
  await opened.volume[Symbol.asyncDispose]()
  open({ regionsMax: 2 })
  const pages = vi.spyOn(files.sums, 'read')
  const readsOf = async (...regions: readonly number[]): Promise<number> => {
    pages.mockClear()
    for (const region of regions) await read(region * REGION_BLOCKS)
    return pages.mock.calls.length
  }
  assert.equal(await readsOf(0, 1, 0, 1, 0, 1), 2)
  assert.equal(await readsOf(2), 1)
  assert.ok((await readsOf(0, 1, 2)) >= 2)
  pages.mockRestore()
})
