import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '@mycelium/interface'
import { unlessAborted, within } from '@mycelium/interface/system'
import { IMAGE_FILE, inspectCopy } from '../copy-folder.ts'
import { isCopyName } from '../data-path.ts'
import type { PeerResponse } from './peer-rpc.ts'
import { HUNG_MS } from './faults.ts'
import { copiesFolderOf, listCopies } from './paths.ts'

/** The pause between two scans. A scan makes seven system calls for each replica. */
const SCAN_INTERVAL_MS = 2_500
/** The unit of `blocks` in stat(2). */
const STAT_BLOCK_BYTES = 512

/** Describes the replica of that name on this node's disk, whatever the record says. */
export async function describeCopy(folder: string, name: string): Promise<PeerResponse<'copy'>> {
  const found = await inspectCopy(join(copiesFolderOf(folder), name))
  return {
    disk: found?.isComplete ? found.disk : undefined,
    promised: String(found?.promised ?? 0n),
  }
}

interface LocalReplicasDeps {
  readonly clock: Clock
  readonly folder: string
  readonly stopped: AbortSignal
}

/**
 * Inspects the replicas on this node's disk. Its reads run one at a time, so a hung disk blocks
 * only one of the process's few I/O threads.
 */
export class LocalReplicas {
  readonly #deps: LocalReplicasDeps
  #queue: Promise<unknown> = Promise.resolve()
  #readingSince: number | undefined
  #scanAt = -Infinity
  #disks: Promise<string[]> | undefined
  /** The ids of the volumes of which the last scan found a replica, complete or not. */
  volumes: ReadonlySet<string> = new Set()
  /** The error for each replica directory that the last scan could not read. */
  unreadable: ReadonlyMap<string, string> = new Map()

  constructor(deps: LocalReplicasDeps) {
    this.#deps = deps
  }

  get isHung(): boolean {
    return this.#deps.clock.now() - (this.#readingSince ?? Infinity) >= HUNG_MS
  }

  /** Lists the `disk` of every complete replica, from a scan that is a few seconds old at most. */
  async inventory(): Promise<PeerResponse<'inventory'>> {
    const { clock } = this.#deps
    if (this.#disks === undefined || clock.now() >= this.#scanAt) {
      this.#scanAt = Infinity
      this.#disks = this.#scan().finally(() => (this.#scanAt = clock.now() + SCAN_INTERVAL_MS))
    }
    return { disks: await this.#disks }
  }

  describe(name: string): Promise<PeerResponse<'copy'>> {
    return this.#read(() => describeCopy(this.#deps.folder, name))
  }

  /** Returns the additional space that the replicas would need if they were fully written. */
  async unwrittenBytes(): Promise<number> {
    let bytes = 0
    for (const name of await this.#names()) {
      const path = join(copiesFolderOf(this.#deps.folder), name, IMAGE_FILE)
      const image = await this.#read(() => stat(path).catch(() => undefined))
      if (image) bytes += Math.max(0, image.size - image.blocks * STAT_BLOCK_BYTES)
    }
    return bytes
  }

  async #names(): Promise<string[]> {
    return (await this.#read(() => listCopies(this.#deps.folder))).filter(isCopyName)
  }

  async #scan(): Promise<string[]> {
    const disks: string[] = []
    const unreadable = new Map<string, string>()
    const names = await this.#names()
    this.volumes = new Set(names.flatMap((name) => name.split('.', 1)))
    for (const name of names) {
      const found = await this.#read(() =>
        describeCopy(this.#deps.folder, name).catch(
          (error: Error) => void unreadable.set(name, error.message),
        ),
      )
      if (found?.disk !== undefined) disks.push(found.disk)
    }
    this.unreadable = unreadable
    return disks
  }

  async #read<Result>(work: () => Promise<Result>): Promise<Result> {
    const { clock, stopped } = this.#deps
    stopped.throwIfAborted()
    if (this.isHung) throw new Error('the disk for volumes does not answer')
    const reading = this.#queue.then(async () => {
      this.#readingSince = clock.now()
      return await work().finally(() => (this.#readingSince = undefined))
    })
    this.#queue = reading.catch(() => {}) // The caller gets the error.
    return await within(HUNG_MS, stopped, (until) => unlessAborted(reading, until))
  }
}
