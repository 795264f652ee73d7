/** Tests the crash recovery of a disk replica's volume and journal. */
import { cp, mkdir, readFile, rm, stat, truncate, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { DiskWrite } from '../../src/core/disk/disk-write.ts'
import { readDiskState, readDiskTime } from '../../src/disk/disk-files.ts'
import { DiskFolder } from '../../src/disk/disk-folder.ts'
import { block, makeFolder } from './disk-kit.ts'

const BLOCK = 4_096
const MEBIBYTE = 2 ** 20
const SIZE_BYTES = 64 * MEBIBYTE
const FENCING = 3n

const write = (tag: number, offset = 0): DiskWrite => {
  return { offset, length: BLOCK, bytes: block(tag) }
}

async function openFolder(folder: string): Promise<DiskFolder> {
  const opened = await DiskFolder.open({ folder, sizeBytes: SIZE_BYTES })
  onTestFinished(() => opened[Symbol.asyncDispose]())
  return opened
}

async function tags(disk: DiskFolder, ...offsets: readonly number[]): Promise<number[]> {
  const found = new Uint8Array(BLOCK)
  const all: number[] = []
  for (const offset of offsets) {
    await disk.read(offset, found)
    all.push(found[0] ?? 0)
  }
  return all
}

/**
 * Simulates a power failure of a replica after two checkpoints. It leaves the volume as it was
 * before them, and the journal without its last `lostBytes`.
 */
async function crash(lostBytes: number): Promise<DiskFolder> {
  const [folder, left] = [await makeFolder(), await makeFolder()]
  const disk = await openFolder(folder)
  await disk.write([write(1), write(1, 9 * MEBIBYTE)])
  await disk.endFilling(FENCING, 10)
  await cp(join(folder, 'volume'), join(left, 'volume'), { recursive: true })
  await disk.commit(11, [write(2), { offset: 9 * MEBIBYTE, length: BLOCK }])
  await disk.commit(12, [])
  await disk.commit(13, [write(3, 30 * MEBIBYTE), write(4)])
  for (const name of ['journal', 'state.json']) await cp(join(folder, name), join(left, name))
  const journal = join(left, 'journal')
  await truncate(journal, (await stat(journal)).size - lostBytes)
  return await openFolder(left)
}

test('recovers whole checkpoints and their history after a crash', async () => {
  const disk = await crash(0)
  expect(await tags(disk, 0, 9 * MEBIBYTE, 30 * MEBIBYTE)).toEqual([4, 0, 3])
  expect(disk.history?.epoch).toBe(13)
  const { epoch, later } = disk.origin([{ fencing: FENCING, epoch: 11 }]) ?? {}
  expect([epoch, [...(later ?? [])]]).toEqual([13, [0, 7]])
  expect(disk.origin([{ fencing: FENCING, epoch: 9 }])).toBeUndefined()
  expect(disk.origin([{ fencing: 4n, epoch: 11 }])).toBeUndefined()
})

test('a recovery does not make a replica seem younger, but a checkpoint does', async () => {
  const [folder, left] = [await makeFolder(), await makeFolder()]
  const disk = await openFolder(folder)
  await disk.endFilling(FENCING, 10)
  await cp(join(folder, 'volume'), join(left, 'volume'), { recursive: true })
  await disk.commit(11, [write(2)])
  await disk.commit(12, [write(3)])
  for (const name of ['journal', 'state.json']) await cp(join(folder, name), join(left, name))
  await truncate(join(left, 'journal'), (await stat(join(left, 'journal'))).size - 1)
  await utimes(join(left, 'volume/image'), 1_000, 1_000)
  await utimes(join(left, 'journal'), 2_000, 2_000)
  const recovered = await openFolder(left)
  expect(await tags(recovered, 0)).toEqual([2])
  expect(await readDiskTime({ folder: left })).toBe(2_000_000)
  await recovered.commit(12, [write(4)])
  expect(await readDiskTime({ folder: left })).toBeGreaterThan(2_000_000)
})

test('discards a torn checkpoint entirely, and the next one replaces it', async () => {
  const disk = await crash(1)
  expect(await tags(disk, 0, 9 * MEBIBYTE, 30 * MEBIBYTE)).toEqual([2, 0, 0])
  expect(disk.history?.epoch).toBe(11)
  await disk.commit(12, [write(5)])
  expect(await tags(disk, 0)).toEqual([5])
})

test('merges a long journal into the disk, and persists the checkpoint number', async () => {
  const folder = await makeFolder()
  const disk = await openFolder(folder)
  const bytes = new Uint8Array(24 * MEBIBYTE).fill(8)
  await disk.write([{ offset: 0, length: bytes.length, bytes }])
  await disk.endFilling(FENCING, 1)
  const sizes: number[] = []
  for (const epoch of [2, 3, 4]) {
    await disk.commit(epoch, [{ offset: 0, length: bytes.length, bytes }])
    await disk.drain()
    sizes.push((await stat(join(folder, 'journal'))).size)
  }
  expect(sizes.map((size) => size > 0)).toEqual([true, true, false])
  expect(disk.state).toEqual({ kind: 'replica', fencing: FENCING, epoch: 4 })
  await disk[Symbol.asyncDispose]()
  const again = await openFolder(folder)
  expect(again.state).toEqual({ kind: 'replica', fencing: FENCING, epoch: 4 })
  expect(await tags(again, 23 * MEBIBYTE)).toEqual([8])
})

describe('a replica that writes new data', () => {
  const long = (tag: number, offset: number): DiskWrite => {
    return { offset, length: MEBIBYTE, bytes: new Uint8Array(MEBIBYTE).fill(tag) }
  }
  const storedKind = async (folder: string): Promise<unknown> =>
    (JSON.parse(await readFile(join(folder, 'state.json'), 'utf8')) as { kind: unknown }).kind

  async function makeReplica(): Promise<{ folder: string; disk: DiskFolder }> {
    const folder = await makeFolder()
    const disk = await openFolder(folder)
    await disk.endFilling(FENCING, 1)
    await disk.commit(2, [long(1, 0)], [], true)
    await disk.commit(3, [long(2, MEBIBYTE)])
    await disk.drain()
    return { folder, disk }
  }

  test('keeps it out of the journal, also in a short run that was discarded', async () => {
    const { folder, disk } = await makeReplica()
    const length = MEBIBYTE / 4
    await disk.commit(4, [{ offset: 0, length }])
    await disk.commit(5, [{ offset: 0, length, bytes: new Uint8Array(length).fill(3) }])
    expect((await stat(join(folder, 'journal'))).size).toBeLessThan(BLOCK)
    expect(await tags(disk, 0, length, MEBIBYTE)).toEqual([3, 1, 2])
  })

  test('recovers what was committed, and zeroes what was not', async () => {
    const { folder, disk } = await makeReplica()
    await disk.write([long(9, 2 * MEBIBYTE)]) // a direct write before its entry in the journal
    const left = await makeFolder()
    await cp(folder, left, { recursive: true })
    expect(await storedKind(left)).toBe('marked-replica')
    const again = await openFolder(left)
    expect(await tags(again, 0, MEBIBYTE, 2 * MEBIBYTE)).toEqual([1, 2, 0])
    expect([again.history?.epoch, [...(again.history?.after(1) ?? [])]]).toEqual([3, [0]])
  })

  test('leaves a plain replica without a journal when it is closed', async () => {
    const { folder, disk } = await makeReplica()
    await disk.commit(4, [write(4)], [], true)
    await disk[Symbol.asyncDispose]()
    expect([await storedKind(folder), (await stat(join(folder, 'journal'))).size]).toEqual([
      'replica',
      0,
    ])
    const again = await openFolder(folder)
    expect(again.state).toEqual({ kind: 'replica', fencing: FENCING, epoch: 4 })
    expect(await tags(again, 0, BLOCK, MEBIBYTE)).toEqual([4, 1, 2])
  })
})

test('a replica that fails after an acknowledgement says so, and forgets its history', async () => {
  const disk = await openFolder(await makeFolder())
  await disk.endFilling(FENCING, 1)
  vi.spyOn(disk.volume, 'write').mockRejectedValueOnce(new Error('EIO'))
  await disk.commit(2, [write(1)], [], true)
  await expect(disk.drain()).rejects.toThrow('EIO')
  expect(disk.hasFailed).toBe(true)
  await expect(disk.commit(3, [], [], true)).rejects.toThrow('EIO')
  await expect(disk.beginFilling()).rejects.toThrow('EIO')
  expect(disk.origin([{ fencing: FENCING, epoch: 9 }])).toBeUndefined()
  await disk.beginFilling()
})

test('accepts unaligned writes from an earlier version, also on journal replay', async () => {
  const folder = await makeFolder()
  const disk = await openFolder(folder)
  await disk.endFilling(FENCING, 1)
  const bytes = Buffer.concat([block(1), block(2), block(3)])
  const parts = [0, 5_000, 9_001].map((at, index, all): DiskWrite => {
    const part = bytes.subarray(at, all[index + 1])
    return { offset: at, length: part.length, bytes: part }
  })
  await disk.commit(2, parts)
  await disk[Symbol.asyncDispose]()
  const again = await openFolder(folder)
  expect(await tags(again, 0, BLOCK, 2 * BLOCK)).toEqual([1, 2, 3])
  const found = Buffer.alloc(bytes.length)
  await again.volume.read(0, found)
  expect(found.equals(bytes)).toBe(true)
})

test('ignores a stale journal once the disk is being filled or is in use', async () => {
  for (const state of ['filled', 'used']) {
    const folder = await makeFolder()
    const disk = await openFolder(folder)
    await disk.endFilling(FENCING, 1)
    await disk.commit(2, [write(1)])
    const kept = join(await makeFolder(), 'journal')
    await cp(join(folder, 'journal'), kept)
    await (state === 'filled' ? disk.beginFilling() : disk.use(4n))
    await disk.write([write(2)])
    await disk[Symbol.asyncDispose]()
    await cp(kept, join(folder, 'journal'))
    expect(await tags(await openFolder(folder), 0), state).toEqual([2])
  }
})

test.each(['volume/image', 'journal', 'state.json'])(
  'a replica is incomplete without %s',
  async (name) => {
    const folder = await makeFolder()
    const disk = await openFolder(folder)
    await disk.endFilling(FENCING, 1)
    expect(await disk.isMissing()).toBe(false)
    await rm(join(folder, name))
    expect(await disk.isMissing()).toBe(true)
    await disk[Symbol.asyncDispose]()
    expect(await readDiskState({ folder, sizeBytes: SIZE_BYTES })).toBeUndefined()
    expect((await openFolder(folder)).state).toEqual({ kind: 'incomplete' })
  },
)

test('an open disk notices that its image was replaced by a copy', async () => {
  const folder = await makeFolder()
  const disk = await openFolder(folder)
  const image = join(folder, 'volume/image')
  await rm(image)
  await writeFile(image, '')
  await truncate(image, SIZE_BYTES)
  expect(await disk.isMissing()).toBe(true)
})

test('a used disk without its dirty bitmap counts as changed everywhere', async () => {
  const folder = await makeFolder()
  const disk = await openFolder(folder)
  await disk.use(FENCING)
  await disk[Symbol.asyncDispose]()
  await rm(join(folder, 'marks'))
  expect((await openFolder(folder)).origin([])?.later?.covers(0, SIZE_BYTES)).toBe(true)
})

test('a disk of another size is refused', async () => {
  const folder = await makeFolder()
  const disk = await openFolder(folder)
  await disk[Symbol.asyncDispose]()
  const larger = DiskFolder.open({ folder, sizeBytes: 2 * SIZE_BYTES })
  await expect(larger).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_DISK' })
  await expect(DiskFolder.open({ folder, sizeBytes: 2 ** 46 })).rejects.toThrow(RangeError)
  await mkdir(join(folder, 'other'), { mode: 0o755 })
  const open = DiskFolder.open({ folder: join(folder, 'other'), sizeBytes: SIZE_BYTES })
  await expect(open).rejects.toMatchObject({ code: 'ERR_DISK_UNSAFE_PATH' })
})

test('grows a copy of an earlier size with its journal, but not a truncated one', async () => {
  const folder = await makeFolder()
  const before = await openFolder(folder)
  await before.endFilling(FENCING, 10)
  await before.commit(11, [write(2, SIZE_BYTES - BLOCK)])
  await before[Symbol.asyncDispose]()
  const sizeBytes = 3 * SIZE_BYTES
  const truncated = { folder, sizeBytes, earlierSizes: [2 * SIZE_BYTES] }
  await expect(DiskFolder.open(truncated)).rejects.toThrow(`has ${SIZE_BYTES} bytes`)
  const init = { folder, sizeBytes, earlierSizes: [SIZE_BYTES, 2 * SIZE_BYTES] }
  expect(await readDiskState(init)).toMatchObject({ kind: 'replica' })
  await using grown = await DiskFolder.open(init)
  await grown.commit(12, [write(3, sizeBytes - BLOCK)])
  expect(await tags(grown, SIZE_BYTES - BLOCK, SIZE_BYTES, sizeBytes - BLOCK)).toEqual([2, 0, 3])
  expect(grown.history?.epoch).toBe(12)
})
