/** The files of a guest's repository: what may be added and deleted, and the space they take. */
import { createHash, hash, randomUUID } from 'node:crypto'
import { type FileHandle, open, readdir, readFile, rename, rm, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { makeFolders, syncFolder, writeAll } from '@mycelium/disk'
import type { Clock, UnixMs } from '@mycelium/interface'
import { ignoring } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import {
  DISK_RESERVE_BYTES,
  DISK_RESERVE_SHARE,
  FILE_BYTES_MAX,
  FILE_UNIT_BYTES,
  LOCKS_MAX,
  PRUNE_SHARE,
  RECOUNT_MS,
  SMALL_FILE_BYTES_MAX,
} from './constants.ts'
import {
  type Kind,
  KINDS,
  listFiles,
  ownerOf,
  pathOf,
  sizeOf,
  type StoreFile,
  UNFINISHED,
} from './layout.ts'
import { Refusal } from './refusal.ts'

const DISK_FULL = "its host's disk is nearly full"

/** What the host allows. */
export interface StorePolicy {
  readonly sizeBytes: number
  /** The guest may delete files until then. */
  readonly deletableUntil?: UnixMs | undefined
}

export interface AppendOnlyStoreInit {
  /** A directory that `createStoreFolder` has prepared for `owner`. One store at a time uses it. */
  readonly folder: string
  readonly owner: string
  /** It is called for each decision, so a change applies at once. */
  readonly policy: () => StorePolicy
  /** Rejects if the directory may not be used. `checkPresent` calls it until it has resolved. */
  readonly checkAllowed?: () => Promise<void>
}

/** The bytes that count against the limit, and the number of locks. */
type Tally = Record<'bytes' | 'locks', number>

/** The body of an upload, which has exactly `sizeBytes` unless it fails. */
export interface Upload {
  readonly sizeBytes: number
  readonly chunks: AsyncIterable<Uint8Array>
}

/** Calls may run concurrently. They reject with a {@link Refusal}, or an error of the disk. */
export class AppendOnlyStore {
  readonly #clock: Pick<Clock, 'now' | 'unixMs'>
  readonly #init: AppendOnlyStoreInit
  #allowing: Promise<void> | undefined
  /** Orders all that changes or counts the finished files, so that the tally is exact. */
  readonly #serial = new Serial()
  #stored: Tally = { bytes: 0, locks: 0 }
  /** What the uploads in progress will take. */
  readonly #reserved: Tally = { bytes: 0, locks: 0 }
  #countedAt: number | undefined
  /** The size of the last upload for which the disk had no room. */
  #refusedBytes = 0

  constructor(clock: Pick<Clock, 'now' | 'unixMs'>, init: AppendOnlyStoreInit) {
    this.#clock = clock
    this.#init = init
  }

  /** Rejects unless the directory is still this store. */
  async checkPresent(): Promise<void> {
    const { folder, owner, checkAllowed } = this.#init
    this.#allowing ??= checkAllowed?.().catch((error: unknown) => {
      this.#allowing = undefined
      throw error
    })
    await this.#allowing
    if ((await ownerOf(folder)) === owner) return
    throw new Refusal(503, 'the directory of the store is missing: its disk may not be mounted')
  }

  /** Rejects while the disk is nearly full, or has no room for the upload that it last refused. */
  async checkRoom(): Promise<void> {
    if ((await this.#diskRoom()) < this.#refusedBytes) throw new Refusal(507, DISK_FULL)
  }

  /** `deletableUntil` is present only while the guest may delete. */
  async usage(): Promise<StorePolicy & { readonly usedBytes: number }> {
    await this.#countIfOlder(RECOUNT_MS)
    const { sizeBytes, deletableUntil } = this.#init.policy()
    const usedBytes = this.#stored.bytes
    return { usedBytes, sizeBytes, ...(this.#isDeletable && { deletableUntil }) }
  }

  list(kind: Kind): ReturnType<typeof listFiles> {
    return listFiles(this.#init.folder, kind)
  }

  /** Opens a file for reading, if it exists. */
  open(file: StoreFile): Promise<FileHandle | undefined> {
    return open(pathOf(this.#init.folder, file), 'r').catch(ignoring('ENOENT'))
  }

  /** Resolves when the file is durable. Adding the same content again changes nothing. */
  async add(file: StoreFile, upload: Upload): Promise<void> {
    const isSmall = file.kind === 'config' || file.kind === 'keys' || file.kind === 'locks'
    const bytesMax = isSmall ? SMALL_FILE_BYTES_MAX : FILE_BYTES_MAX
    if (upload.sizeBytes > bytesMax)
      throw new Refusal(413, `such a file may have at most ${bytesMax} bytes`)
    const path = pathOf(this.#init.folder, file)
    if ((await sizeOf(path)) === undefined) await this.#addNew(file, upload)
    else await checkSame(file, path, await receive(file, upload))
    // This also covers a file that another request has just renamed.
    await syncFolder(dirname(path))
    if (file.kind === 'data') await syncFolder(dirname(dirname(path)))
  }

  async remove(file: StoreFile): Promise<void> {
    const path = pathOf(this.#init.folder, file)
    await this.#serial.run(async () => {
      if (file.kind !== 'locks' && !this.#isDeletable)
        throw new Refusal(403, 'the store is append-only')
      const size = await sizeOf(path)
      if (size === undefined) return
      await rm(path)
      count(this.#stored, costOf(file, size), -1)
      await syncFolder(dirname(path))
    })
  }

  get #isDeletable(): boolean {
    return this.#clock.unixMs() < (this.#init.policy().deletableUntil ?? 0)
  }

  async #addNew(file: StoreFile, upload: Upload): Promise<void> {
    const { folder } = this.#init
    const [path, temporary] = [pathOf(folder, file), join(folder, UNFINISHED, randomUUID())]
    const cost = costOf(file, upload.sizeBytes)
    await this.#reserve(cost)
    let isReserved = true
    try {
      await using handle = await open(temporary, 'wx', 0o600)
      const id = await receive(file, upload, handle)
      await handle.sync()
      await this.#serial.run(async () => {
        if ((await sizeOf(path)) !== undefined) return await checkSame(file, path, id)
        if (file.kind === 'keys') await this.#checkKeyAllowed()
        await makeFolders(dirname(path))
        await rename(temporary, path)
        count(this.#stored, cost, 1)
        count(this.#reserved, cost, -1)
        isReserved = false
      })
    } finally {
      if (isReserved)
        await rm(temporary, { force: true }).finally(() => count(this.#reserved, cost, -1))
    }
  }

  /** Clients try only the first 20 keys, so further ones could lock the owner out. */
  async #checkKeyAllowed(): Promise<void> {
    const config = pathOf(this.#init.folder, { kind: 'config' })
    if (this.#isDeletable || (await sizeOf(config)) === undefined) return
    throw new Refusal(403, 'the store is append-only, and takes no further key')
  }

  async #reserve(cost: Tally): Promise<void> {
    await this.#countIfOlder(this.#lackOf(cost) === undefined ? Infinity : RECOUNT_MS)
    const roomBytes = await this.#diskRoom()
    // Nothing is awaited from here on, so concurrent uploads cannot both take the last space.
    const lack = this.#lackOf(cost)
    if (lack !== undefined) throw new Refusal(507, lack)
    if (cost.bytes > 0 && roomBytes < this.#reserved.bytes + cost.bytes) {
      this.#refusedBytes = cost.bytes
      throw new Refusal(507, DISK_FULL)
    }
    count(this.#reserved, cost, 1)
  }

  /** Returns the free bytes of the disk beyond those that are left to the host. */
  async #diskRoom(): Promise<number> {
    const { bavail, blocks, bsize } = await statfs(this.#init.folder)
    return bavail * bsize - Math.min(DISK_RESERVE_BYTES, DISK_RESERVE_SHARE * blocks * bsize)
  }

  /** Returns why there is no room for a new file, if there is none. */
  #lackOf(cost: Tally): string | undefined {
    const after = (what: keyof Tally): number =>
      cost[what] === 0 ? 0 : this.#stored[what] + this.#reserved[what] + cost[what]
    const { sizeBytes } = this.#init.policy()
    if (after('locks') > LOCKS_MAX) return `it has ${LOCKS_MAX} locks`
    if (after('bytes') <= (this.#isDeletable ? 1 : 1 - PRUNE_SHARE) * sizeBytes) return undefined
    return `it would exceed its limit of ${Number((sizeBytes / 2 ** 20).toFixed(1))} MiB`
  }

  async #countIfOlder(ageMs: number): Promise<void> {
    const { folder } = this.#init
    await this.#serial.run(async () => {
      if (this.#countedAt === undefined) {
        // No upload has begun yet, so these are left from a crash.
        for (const name of await readdir(join(folder, UNFINISHED)))
          await rm(join(folder, UNFINISHED, name))
      } else if (this.#clock.now() - this.#countedAt < ageMs) return
      const tally = { bytes: 0, locks: 0 }
      const configBytes = await sizeOf(pathOf(folder, { kind: 'config' }))
      if (configBytes !== undefined) count(tally, costOf({ kind: 'config' }, configBytes), 1)
      for (const kind of KINDS)
        for await (const { size } of this.list(kind)) count(tally, costOf({ kind }, size), 1)
      this.#stored = tally
      this.#countedAt = this.#clock.now()
    })
  }
}

function costOf({ kind }: Pick<StoreFile, 'kind'>, sizeBytes: number): Tally {
  if (kind === 'locks') return { bytes: 0, locks: 1 }
  return { bytes: Math.max(1, Math.ceil(sizeBytes / FILE_UNIT_BYTES)) * FILE_UNIT_BYTES, locks: 0 }
}

function count(tally: Tally, cost: Tally, sign: 1 | -1): void {
  tally.bytes += sign * cost.bytes
  tally.locks += sign * cost.locks
}

/** Reads an upload, into `handle` if there is one. Returns its hash, which must be its name. */
async function receive(file: StoreFile, { chunks }: Upload, handle?: FileHandle): Promise<string> {
  const hasher = createHash('sha256')
  let offset = 0
  for await (const chunk of chunks) {
    hasher.update(chunk)
    if (handle) await writeAll(handle, chunk, offset)
    offset += chunk.length
  }
  const id = hasher.digest('hex')
  if (file.kind === 'config' || file.id === id) return id
  throw new Refusal(400, 'the name of a file must be the SHA-256 of its content')
}

/** Refuses other content for a file that exists. All names but `config` imply their content. */
async function checkSame(file: StoreFile, path: string, id: string): Promise<void> {
  if (file.kind !== 'config' || hash('sha256', await readFile(path)) === id) return
  throw new Refusal(403, 'the store has a repository, and overwrites nothing')
}
