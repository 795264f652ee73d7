/** A node's disk in memory. Writes take time, and those under way are lost with the power. */
import { hash } from 'node:crypto'
import type { Clock, Random } from '@mycelium/interface'
import { type MemberLog, MemoryStorage } from '@mycelium/raft'
import type { ProcessStorage, ReplicaFiles } from '../src/host-deps.ts'

interface Folder {
  readonly diskId: string
  readonly log: MemoryStorage
  readonly blobs: Map<string, Uint8Array>
}

export type SimDisk = Map<string, Folder>

interface Deps {
  readonly clock: Clock
  readonly random: Random
  /** Aborts when the power fails. */
  readonly signal: AbortSignal
}

export function createSimStorage(deps: Deps, disk: SimDisk): ProcessStorage {
  const filesOf = (id: string): ReplicaFiles => {
    const diskId = `disk${deps.random.below(2 ** 32)}`
    const folder: Folder = disk.get(id) ?? { diskId, log: new MemoryStorage(), blobs: new Map() }
    const { blobs } = folder
    disk.set(id, folder)
    return {
      openLog: async () => openLog(deps, folder),
      hasLog: async () => true,
      save: async (name, bytes) => void (deps.signal.aborted || blobs.set(name, bytes)),
      read: async (name, offset, length) => blobs.get(name)?.subarray(offset, offset + length),
      prune: async (isObsolete) => {
        for (const name of blobs.keys()) if (isObsolete(name)) blobs.delete(name)
      },
    }
  }
  return {
    filesOf,
    list: async () => [...disk.keys()],
    remove: async (id) => void disk.delete(id),
    hash: async (bytes) => hash('sha256', bytes),
  }
}

function openLog(
  { clock, random, signal }: Deps,
  { diskId, log }: Folder,
): MemberLog & AsyncDisposable {
  const snapshot = log.snapshot()
  const storage = new MemoryStorage({ hardState: log.hardState, ...(snapshot && { snapshot }) })
  storage.append(log.entries(storage.lastIndex + 1, log.lastIndex + 1, Infinity))
  let [busyUntil, isClosed] = [0, false]
  const write = (persist: () => void): void => {
    busyUntil = Math.max(busyUntil, clock.now() + random.below(8))
    clock.schedule(busyUntil, () => void (signal.aborted || isClosed || persist()))
  }
  return {
    diskId,
    storage,
    failed: new AbortController().signal,
    append: (record, _, done) =>
      write(() => {
        log.persist(record)
        done()
      }),
    saveSnapshot: ({ id, membership, parts }) =>
      new Promise((resolve) =>
        write(() => {
          log.keep({ id, membership, data: Buffer.concat([...parts]) })
          log.hardState = { ...log.hardState, commit: Math.max(log.hardState.commit, id.index) }
          resolve()
        }),
      ),
    [Symbol.asyncDispose]: async () => void (isClosed = true),
  }
}
