/** Disks and stores for the tests, their programs and the benchmark. */
import { createCipheriv, hash } from 'node:crypto'
import type { BlockVolume } from '@mycelium/interface'
import { createMemoryDisk } from '@mycelium/interface/testing'
import type { FileStore } from '@mycelium/places'
import type { Repository } from '../src/index.ts'

export const passphrase = 'correct horse, größer'
export const MEBIBYTE: number = 2 ** 20

/** Returns incompressible bytes that depend only on the seed. */
export function noise(seed: number | string, length: number): Buffer {
  const key = hash('sha256', `${seed}`, 'buffer')
  return createCipheriv('aes-256-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(length))
}

export const blankDisk = (sizeBytes: number): BlockVolume =>
  createMemoryDisk({ sizeBytes }).open({ writer: 1n })

/** Returns a disk with noise, text, a long hole and a last piece that is shorter than a blob. */
export async function sampleDisk(seed: number): Promise<BlockVolume> {
  const disk = blankDisk(12 * MEBIBYTE + 8_192)
  await disk.write(4_096, noise(seed, MEBIBYTE))
  await disk.write(2 * MEBIBYTE, Buffer.alloc(MEBIBYTE, 'the same on every disk'))
  await disk.write(12 * MEBIBYTE, noise(-seed, 4_096))
  return disk
}

export async function hashOf(volume: BlockVolume): Promise<string> {
  const bytes = Buffer.alloc(volume.sizeBytes)
  await volume.read(0, bytes)
  return hash('sha256', bytes)
}

export async function restoredHashOf(repository: Repository, id: string): Promise<string> {
  const backup = await repository.open(id)
  const disk = blankDisk(backup.sizeBytes)
  await backup.restoreTo(disk)
  return await hashOf(disk)
}

/** Returns a store that awaits `before` ahead of each write and removal. */
export function watching(store: FileStore, before: (path: string) => unknown): FileStore {
  return {
    ...store,
    write: async (path, ...rest) => (await before(path), await store.write(path, ...rest)),
    remove: async (path, ...rest) => (await before(path), await store.remove(path, ...rest)),
  }
}
