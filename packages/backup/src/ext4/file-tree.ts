/** Reads single files from a disk with ext4, without mounting it and without trusting it. */
import { posix } from 'node:path'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { BLOCK_BYTES } from '../constants.ts'
import { BackupNoPathError } from '../errors.ts'
import type { FileEntry, FileTree } from '../types.ts'
import { printable, readDirectory, readLink } from './directory.ts'
import { extract } from './extract.ts'
import type { Inode } from './inode.ts'
import { replayJournal } from './journal.ts'
import { type Disk, Reader } from './reader.ts'
import { expectSound, parseSuperblock } from './superblock.ts'

const ROOT_INODE = 2
/** The most names that the error for a missing path shows. */
const SHOWN_NAMES_MAX = 30

/**
 * Opens the ext4 file system that fills a volume, as it is after a replay of its journal. The
 * volume is only read, and must stay open. Rejects with `ERR_BACKUP_FILE_SYSTEM`.
 */
export async function openExt4(volume: BlockVolume, options: AbortOptions = {}): Promise<FileTree> {
  checkType('volume', volume, ['read'])
  checkReleasedOptions('openExt4', options, { signal: 'signal?' })
  const disk = await openDisk(volume, options)
  return {
    list: async (path, options = {}) => {
      const reader = new Reader(disk, options)
      const found = await lookUp(reader, path)
      if (found.inode.kind !== 'directory')
        return [entryOf(posix.basename(found.path), found.inode)]
      const entries: FileEntry[] = []
      const numbers = [...(await readDirectory(reader, found.inode))]
      for (const [name, number] of numbers.toSorted((a, b) => a[1] - b[1]))
        entries.push(entryOf(printable(name), await reader.inode(number)))
      return entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))
    },
    extract: async (path, destination, options = {}) => {
      const reader = new Reader(disk, options)
      return await extract(reader, await lookUp(reader, path), destination, options)
    },
  }
}

async function openDisk(volume: BlockVolume, options: AbortOptions): Promise<Disk> {
  const first = Buffer.alloc(BLOCK_BYTES)
  if (volume.sizeBytes >= BLOCK_BYTES) await volume.read(0, first, options)
  const raw: Disk = { volume, superblock: parseSuperblock(first), overlay: new Map() }
  if (raw.superblock.journal === undefined) return raw
  const overlay = await replayJournal(new Reader(raw, options), raw.superblock.journal)
  // The journal has a newer superblock if the file system has just grown.
  const superblock = parseSuperblock(await new Reader({ ...raw, overlay }, options).read(0))
  return { volume, superblock, overlay }
}

function entryOf(name: string, { kind, sizeBytes, time }: Inode): FileEntry {
  return { name, kind, sizeBytes, time }
}

async function lookUp(reader: Reader, given: string): Promise<{ path: string; inode: Inode }> {
  const path = posix.resolve('/', given)
  let [parent, inode] = ['/', await reader.inode(ROOT_INODE)]
  expectSound(inode.kind === 'directory', 'its root is no directory')
  for (const name of path.split('/').filter(Boolean)) {
    if (inode.kind === 'link') {
      const target = printable((await readLink(reader, inode)).toString('latin1'))
      throw new BackupNoPathError(path, `${parent} is a link to ${target}, which is not followed`)
    }
    if (inode.kind !== 'directory') throw new BackupNoPathError(path, `${parent} is no directory`)
    const entries = await readDirectory(reader, inode)
    const number =
      entries.get(Buffer.from(name).toString('latin1')) ??
      [...entries].find(([other]) => printable(other) === name)?.[1]
    if (number === undefined)
      throw new BackupNoPathError(path, `${parent} has ${describe([...entries.keys()])}`)
    parent = posix.join(parent, name)
    inode = await reader.inode(number)
  }
  return { path, inode }
}

function describe(names: readonly string[]): string {
  const shown = names.toSorted().slice(0, SHOWN_NAMES_MAX).map(printable).join(', ') || 'no files'
  const restCount = names.length - SHOWN_NAMES_MAX
  return restCount > 0 ? `${shown} and ${restCount} more` : shown
}
