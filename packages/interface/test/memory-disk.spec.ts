import { describe, expect, it } from 'vitest'
import type { BlockVolume } from '../src/index.ts'
import {
  blockVolumeCases,
  type BlockVolumeSetup,
  createMemoryDisk,
  VOLUME_BLOCKS_MIN,
} from '../src/testing.ts'

function setupOf(blockBytes: number): () => Promise<BlockVolumeSetup> {
  return async () => {
    const disk = createMemoryDisk({ sizeBytes: VOLUME_BLOCKS_MIN * blockBytes, blockBytes })
    let epoch = 1n
    const openNext = (): BlockVolume => disk.open({ writer: epoch++ })
    return {
      volume: openNext(),
      restart: async ({ isReadOnly = false } = {}) => {
        disk.losePower()
        return isReadOnly ? disk.open() : openNext()
      },
      fence: async () => void openNext(),
      setFlushFailing: (isFailing) => void (disk.isFlushFailing = isFailing),
      fill: () => void (disk.isFull = true),
      rot: async (offset) => disk.rot(offset),
      [Symbol.asyncDispose]: async () => disk.losePower(),
    }
  }
}

for (const blockBytes of [512, 4_096]) {
  describe(`an in-memory volume with blocks of ${blockBytes} satisfies the contract`, () => {
    for (const { name, run } of blockVolumeCases) it(name, () => run(setupOf(blockBytes)))
  })
}

describe('an in-memory disk', () => {
  it('loses every second block that was not durable', async () => {
    const disk = createMemoryDisk({ sizeBytes: 8, blockBytes: 1 })
    const volume = disk.open({ writer: 1n })
    await volume.write(0, new Uint8Array(8).fill(1))
    await volume.flush()
    await volume.write(0, new Uint8Array(8).fill(2))
    disk.losePower()
    await expect(volume.read(0, new Uint8Array(8))).rejects.toMatchObject({
      code: 'ERR_VOLUME_CLOSED',
    })
    const found = new Uint8Array(8)
    await disk.open().read(0, found)
    expect([...found]).toEqual([1, 2, 1, 2, 1, 2, 1, 2])
  })

  it('delays and fails operations on demand', async () => {
    const disk = createMemoryDisk({ sizeBytes: 8, blockBytes: 1 })
    const volume = disk.open({ writer: 1n })
    const seen: unknown[] = []
    const first = Promise.withResolvers<void>()
    disk.onOperation = (operation) => {
      seen.push(operation)
      if (seen.length === 1) return first.promise
      if (seen.length === 3) throw new Error('on purpose')
    }
    const write = volume.write(0, Uint8Array.of(1), { fua: true })
    const target = new Uint8Array(1)
    await volume.read(0, target)
    expect(target[0]).toBe(0)
    first.resolve()
    await write
    await expect(volume.flush()).rejects.toThrow('on purpose')
    await volume.read(0, target)
    expect(target[0]).toBe(1)
    const read = { type: 'read', offset: 0, length: 1 }
    const all = [{ ...read, type: 'write', isFua: true }, read, { type: 'flush' }, read]
    expect(seen).toEqual(all)
  })

  it('refuses stale writers, invalid sizes, and corruption of a nonexistent block', () => {
    const disk = createMemoryDisk({ sizeBytes: 8, blockBytes: 4 })
    disk.open({ writer: 2n })
    expect(() => disk.open({ writer: 1n })).toThrow(/newer epoch/)
    expect(() => disk.rot(4)).toThrow(/^offset must be that of a block, got 4$/)
    expect(() => createMemoryDisk({ sizeBytes: 9, blockBytes: 4 })).toThrow(/^sizeBytes must be/)
    expect(() => createMemoryDisk({ sizeBytes: 9, blockBytes: 3 })).toThrow(/^blockBytes must be/)
  })
})
