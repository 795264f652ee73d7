import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock, UnixMs } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { unlessAborted, within } from '@mycelium/interface/system'
import { HEADER_FILE, IMAGE_FILE, inspectReplica, SET_ASIDE } from '../../replica/replica-folder.ts'
import { isCopyName } from '../../data-path.ts'
import type { PeerResponse } from '../peer-rpc.ts'
import { HUNG_MS } from '../health/faults.ts'
import { copiesFolderOf, listCopies } from '../paths.ts'

/** The pause between two scans. A scan makes three system calls for an unchanged replica. */
const SCAN_INTERVAL_MS = 2_500
/** The coarsest resolution of file times. A file that is younger may change and keep its time. */
const FILE_TIME_MS = 2_000
/** The unit of `blocks` in stat(2). */
const STAT_BLOCK_BYTES = 512

/** Describes the replica of that name on this node's disk, whatever the record says. */
export async function describeCopy(folder: string, name: string): Promise<PeerResponse<'copy'>> {
  const found = await inspectReplica(join(copiesFolderOf(folder), name))
  return {
    disk: found?.isComplete ? found.disk : undefined,
    promised: String(found?.promised ?? 0n),
  }
}

/**
 * Returns a text that changes when a replica gains or loses a file, its header is written, or its
 * image is resized. Returns undefined if that cannot be known.
 */
async function stampOf(path: string, now: UnixMs): Promise<string | undefined> {
  try {
    const { ctimeMs: listedAt } = await stat(path)
    const { ctimeMs: writtenAt, dev, ino } = await stat(`${path}/${HEADER_FILE}`)
    const { size } = await stat(`${path}/${IMAGE_FILE}`)
    if (now - Math.max(listedAt, writtenAt) < FILE_TIME_MS) return undefined
    return [listedAt, writtenAt, dev, ino, size].join()
  } catch {
    return undefined // The inspection finds out what is wrong.
  }
}

/** What a scan found of one replica. */
interface Scanned {
  readonly stamp: string | undefined
  readonly disk: string | undefined
}

interface LocalReplicasDeps {
  readonly clock: Clock
  readonly folder: string
  readonly stopped: AbortSignal
}

/**
 * Inspects the replicas on this node's disk. Its reads run one at a time, so a hung disk blocks
 * only one of the process's few I/O threads. It polls, because inotify does not report a directory
 * that a mount hides, and would raise an event for each write.
 */
export class LocalReplicas {
  readonly #deps: LocalReplicasDeps
  readonly #queue = new Serial()
  #readingSince: number | undefined
  #scanAt = -Infinity
  #scanned = new Map<string, Scanned>()
  #disks: Promise<string[]> | undefined
  /** The ids of the volumes of which the last scan found a replica, complete or not. */
  volumes: ReadonlySet<string> = new Set()
  /** The error for each replica directory that the last scan could not read. */
  unreadable: ReadonlyMap<string, string> = new Map()
  /** The directories that the last scan found set aside. */
  setAside: readonly string[] = []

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
    for (const name of (await this.#names()).filter(isCopyName)) {
      const path = join(copiesFolderOf(this.#deps.folder), name, IMAGE_FILE)
      const image = await this.#read(() => stat(path).catch(() => undefined))
      if (image) bytes += Math.max(0, image.size - image.blocks * STAT_BLOCK_BYTES)
    }
    return bytes
  }

  #names(): Promise<string[]> {
    return this.#read(() => listCopies(this.#deps.folder))
  }

  async #scan(): Promise<string[]> {
    const scanned = new Map<string, Scanned>()
    const unreadable = new Map<string, string>()
    const all = await this.#names()
    const names = all.filter(isCopyName)
    this.setAside = all.filter((name) => name.endsWith(SET_ASIDE))
    this.volumes = new Set(names.flatMap((name) => name.split('.', 1)))
    for (const name of names) {
      const found = await this.#read(() =>
        this.#scanOne(name).catch((error: Error) => void unreadable.set(name, error.message)),
      )
      if (found) scanned.set(name, found)
    }
    this.unreadable = unreadable
    this.#scanned = scanned
    return [...scanned.values()].flatMap(({ disk }) => disk ?? [])
  }

  async #scanOne(name: string): Promise<Scanned> {
    const { folder, clock } = this.#deps
    const stamp = await stampOf(join(copiesFolderOf(folder), name), clock.unixMs())
    const last = this.#scanned.get(name)
    if (stamp !== undefined && stamp === last?.stamp) return last
    return { stamp, disk: (await describeCopy(folder, name)).disk }
  }

  async #read<Result>(work: () => Promise<Result>): Promise<Result> {
    const { clock, stopped } = this.#deps
    stopped.throwIfAborted()
    if (this.isHung) throw new Error('the disk for volumes does not answer')
    const reading = this.#queue.run(async () => {
      this.#readingSince = clock.now()
      return await work().finally(() => (this.#readingSince = undefined))
    })
    return await within(HUNG_MS, stopped, (until) => unlessAborted(reading, until))
  }
}
