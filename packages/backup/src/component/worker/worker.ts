/** The process that compresses, encrypts and transfers backups, so that the daemon stays prompt. */
import { Socket } from 'node:net'
import { constants, setPriority } from 'node:os'
import { CallClient, serveCalls } from '@mycelium/component'
import type { BlockVolume } from '@mycelium/interface'
import { createRemoteDisk, performDiskRequest } from '@mycelium/storage/component'
import { moveToBackground } from '@mycelium/interface/system'
import { pruneRepository, repairRepository } from '../../maintenance.ts'
import { createRepository, openRepository } from '../../repository.ts'
import type { Progress, PruneInit, Repository, StoredBackup } from '../../types.ts'
import { socketPipe } from '../pipes.ts'
import {
  type DaemonRequest,
  type ReadRequest,
  WORKER_FDS,
  type WorkerRequests,
} from './requests.ts'

const PROGRESS_INTERVAL_MS = 1_000

type Handlers = {
  readonly [Type in keyof WorkerRequests]: (
    input: WorkerRequests[Type][0],
    signal: AbortSignal,
  ) => Promise<WorkerRequests[Type][1]>
}

/** Serves the daemon until it closes the connection or `ended` aborts, and releases its locks. */
export async function runWorker(ended: AbortSignal): Promise<void> {
  setPriority(constants.priority.PRIORITY_LOW)
  moveToBackground(process)
  const [served, asking] = [WORKER_FDS.serves, WORKER_FDS.asks].map((fd) =>
    socketPipe(new Socket({ fd })),
  )
  using daemon = new CallClient(asking!)
  await using worker = new Worker(daemon)
  ended.addEventListener('abort', () => served!.abort(new Error('the worker is stopping')))
  await serveCalls(served!, async ({ value, bytes }, signal) => {
    const { type, ...input } = value as { readonly type: keyof Handlers | 'read' }
    if (type !== 'read') return { value: await worker.handlers[type](input as never, signal) }
    const { id, request } = input as ReadRequest
    return await performDiskRequest(await worker.diskOf(id, signal), request, { bytes, signal })
  })
}

class Worker implements AsyncDisposable {
  readonly #daemon: CallClient
  #opened:
    | { readonly repository: Repository; readonly url: string; readonly init: PruneInit }
    | undefined
  /** The backup that was used last, since opening one reads the whole index. */
  #last:
    | { readonly id: string; readonly backup: Promise<StoredBackup>; disk?: BlockVolume }
    | undefined

  constructor(daemon: CallClient) {
    this.#daemon = daemon
  }

  readonly handlers: Handlers = {
    open: async ({ url, create, cacheFolder, ...access }, signal) => {
      const open = create ? createRepository : openRepository
      const repository = await open(url, { ...access, signal })
      this.#opened = { repository, url, init: { ...access, cacheFolder } }
    },
    list: (_, signal) => this.#repository.list({ signal }),
    describe: async ({ id }, signal) => {
      const { sizeBytes, manifest } = await this.#open(id, signal)
      return { sizeBytes, manifest }
    },
    save: async ({ name, transfer, sizeBytes, bytesPerSecondMax, ...rest }, signal) => {
      const limit = bytesPerSecondMax > 0 && { bytesPerSecondMax }
      const options = { ...rest, ...limit, signal, onProgress: this.#progressOf(transfer) }
      return await this.#repository.save(name, this.#remoteDisk(transfer, sizeBytes), options)
    },
    restore: async ({ id, transfer, sizeBytes, resume }, signal) => {
      const options = { resume, signal, onProgress: this.#progressOf(transfer) }
      await (await this.#open(id, signal)).restoreTo(this.#remoteDisk(transfer, sizeBytes), options)
    },
    restoreFile: async ({ id, path, fileBytes }, signal) =>
      await (await this.#open(id, signal)).restoreToFile(path, fileBytes, { signal }),
    verify: async ({ id, transfer }, signal) =>
      await (
        await this.#open(id, signal)
      ).verify({ signal, onProgress: this.#progressOf(transfer) }),
    remove: ({ id }, signal) => this.#repository.remove(id, { signal }),
    check: (parts, signal) => this.#repository.check({ ...parts, signal }),
    unlock: (init, signal) => this.#repository.removeStaleLocks({ ...init, signal }),
    prune: (limit, signal) =>
      this.#runRestic((url, init) => pruneRepository(url, { ...init, ...limit, signal })),
    repair: ({ packs }, signal) =>
      this.#runRestic((url, init) => repairRepository(url, { ...init, packs, signal })),
  }

  async diskOf(id: string, signal: AbortSignal): Promise<BlockVolume> {
    const opening = this.#open(id, signal)
    const last = this.#last!
    const backup = await opening
    return (last.disk ??= backup.asVolume())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#opened?.repository[Symbol.asyncDispose]()
  }

  get #repository(): Repository {
    return this.#opened!.repository
  }

  #open(id: string, signal: AbortSignal): Promise<StoredBackup> {
    if (this.#last?.id !== id) this.#last = { id, backup: this.#repository.open(id, { signal }) }
    return this.#last.backup
  }

  /** restic moves data to other packs, so a backup that was opened before is stale. */
  #runRestic(work: (url: string, init: PruneInit) => Promise<void>): Promise<void> {
    this.#last = undefined
    return work(this.#opened!.url, this.#opened!.init)
  }

  #remoteDisk(transfer: number, sizeBytes: number): BlockVolume {
    return createRemoteDisk({
      ...{ id: 'the disk', sizeBytes, writer: 1n },
      call: ({ value: request, ...rest }, options) =>
        this.#daemon.call({ ...rest, value: { transfer, request } }, options),
    })
  }

  #progressOf(transfer: number): (progress: Progress) => void {
    let sentAt = performance.now()
    return (progress) => {
      if (performance.now() < sentAt + PROGRESS_INTERVAL_MS) return
      sentAt = performance.now()
      // The transfer itself fails if the daemon has gone.
      this.#daemon.call({ value: { transfer, progress } satisfies DaemonRequest }).catch(() => {})
    }
  }
}
