/** Keeps each replica in a private directory `ID`, with its `log` and its `blobs`. */
import { readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { openPrivateFile, openPrivateFolder, readAll, replaceFile } from '@mycelium/disk'
import { checkType } from '@mycelium/interface/arguments'
import { ignoring } from '@mycelium/interface/errors'
import { type DiskLog, LogCorruptError, LogIncompleteError, openDiskLog } from '@mycelium/raft'
import { BLOB_NAME, PROCESS_ID } from './constants.ts'
import type { ProcessStorage, ReplicaFiles } from './host-deps.ts'

/** Segments are written in advance, so Raft's default would cost each replica 32 MiB. */
const SEGMENT_BYTES = 4 * 2 ** 20

/** Creates the storage of a host in a directory, which is created when it is needed. */
export function createDiskStorage(folder: string): ProcessStorage {
  checkType('folder', folder, 'string')
  return {
    filesOf: (id) => filesIn(join(folder, id)),
    list: async () => (await namesIn(folder)).filter((name) => PROCESS_ID.test(name)),
    remove: (id) => rm(join(folder, id), { recursive: true, force: true }),
    // Web Crypto hashes outside the event loop, where a large snapshot would cause an election.
    hash: async (bytes) =>
      Buffer.from(await crypto.subtle.digest('SHA-256', bytes as Uint8Array<ArrayBuffer>)).toString(
        'hex',
      ),
  }
}

function filesIn(folder: string): ReplicaFiles {
  const blobs = join(folder, 'blobs')
  const pathOf = (name: string): string => {
    if (!BLOB_NAME.test(name)) throw new RangeError(`name must be that of a blob, got ${name}`)
    return join(blobs, name)
  }
  return {
    openLog: () => openLog(join(folder, 'log')),
    hasLog: async () => (await namesIn(join(folder, 'log'))).length > 0,
    save: async (name, bytes) => {
      await openPrivateFolder(blobs)
      await replaceFile(pathOf(name), bytes)
    },
    read: async (name, offset, length) => {
      await using file = await openPrivateFile(pathOf(name))
      if (file === undefined) return undefined
      const bytes = new Uint8Array(Math.max(0, Math.min(length, (await file.stat()).size - offset)))
      await readAll(file, bytes, offset)
      return bytes
    },
    prune: async (isObsolete) => {
      for (const name of await namesIn(blobs)) {
        if (isObsolete(name)) await rm(join(blobs, name), { force: true })
      }
    },
  }
}

async function openLog(folder: string): Promise<DiskLog> {
  const init = { folder, segmentBytes: SEGMENT_BYTES }
  try {
    return await openDiskLog(init)
  } catch (error) {
    if (!(error instanceof LogCorruptError || error instanceof LogIncompleteError)) throw error
    await rm(`${folder}.damaged`, { recursive: true, force: true })
    await rename(folder, `${folder}.damaged`)
    return await openDiskLog(init)
  }
}

async function namesIn(folder: string): Promise<string[]> {
  return (await readdir(folder).catch(ignoring('ENOENT'))) ?? []
}
