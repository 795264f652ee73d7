import { createHash } from 'node:crypto'
import { mkdir, open, rm, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock, Logger, MonotonicMs } from '@mycelium/interface'
import { BLOB_BYTES_MAX } from '../constants.ts'
import { TaskLimitError, TaskQueueFullError } from '../errors.ts'
import type { BlobName } from './manifest.ts'

/** What each blob is charged besides its size, which also bounds their number. */
const ENTRY_BYTES = 16_384
/** How long a blob stays after its last use. */
const UNUSED_MS_MAX = 3_600_000
/** The room that blobs leave on the disk, which also has the shared state. */
const FREE_BYTES_MIN = 2 ** 29
/** How many bytes are written between two checks of the free room. */
const CHECKED_BYTES = 2 ** 24

/** A blob that stays in the store until this is disposed of. */
export interface HeldBlob extends BlobName, Disposable {
  /** The path of its file, which must not be modified. */
  readonly file: string
}

export interface BlobStoreInit {
  /** A directory for nothing else. It is emptied. */
  readonly folder: string
  /** The limit of all blobs. One owner may use half of it. */
  readonly bytesMax: number
}

interface Entry extends BlobName {
  readonly file: string
  /** The owner that has stored it first, and is charged for it. */
  readonly account: Account
  readonly owners: Set<string>
  holdCount: number
  usedAt: MonotonicMs
}

interface Account {
  /** What its blobs are charged, including those that are being written. */
  bytes: number
  /** Its blobs that nobody holds, the least recently used first. */
  readonly unused: Set<Entry>
}

/**
 * A cache of files by their SHA-256. When it is full, the owner that uses most loses its oldest
 * blobs, so one cannot displace the others. Nothing outlasts the store, so nothing is synced.
 */
export class BlobStore implements AsyncDisposable {
  readonly #deps: { readonly clock: Clock; readonly logger: Logger }
  readonly #init: BlobStoreInit
  readonly #entries = new Map<string, Entry>()
  readonly #accounts = new Map<string, Account>()
  #ready: Promise<unknown> | undefined
  #fileCount = 0
  #uncheckedBytes = CHECKED_BYTES
  #cancelExpiry: (() => void) | undefined

  constructor(deps: { readonly clock: Clock; readonly logger: Logger }, init: BlobStoreInit) {
    this.#deps = deps
    this.#init = init
  }

  /**
   * Stores a blob. Rejects with `ERR_TASKS_LIMIT` beyond 256 MiB, with `ERR_TASKS_QUEUE_FULL` if
   * there is no room, or with the error of `chunks` or of the disk.
   */
  async put(
    owner: string,
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  ): Promise<HeldBlob> {
    await (this.#ready ??= this.#prepare())
    const account = this.#accounts.getOrInsertComputed(owner, () => ({
      bytes: 0,
      unused: new Set(),
    }))
    const [file, hasher] = [join(this.#init.folder, `${++this.#fileCount}`), createHash('sha256')]
    let sizeBytes = 0
    this.#charge(account, ENTRY_BYTES)
    try {
      await using handle = await open(file, 'wx', 0o600)
      for await (const chunk of chunks) {
        const got = sizeBytes + chunk.length
        if (got > BLOB_BYTES_MAX)
          throw new TaskLimitError('input bytes', { got, max: BLOB_BYTES_MAX })
        this.#charge(account, chunk.length)
        sizeBytes = got
        await this.#checkDisk(chunk.length)
        hasher.update(chunk)
        await handle.writeFile(chunk)
      }
    } catch (error) {
      this.#discard({ account, file, sizeBytes })
      throw error
    }
    const hash = hasher.digest('hex')
    const fresh = { hash, sizeBytes, file, account, owners: new Set([owner]), holdCount: 0 }
    const entry = this.#entries.get(hash) ?? { ...fresh, usedAt: 0 }
    if (entry.file !== file) this.#discard(fresh)
    this.#entries.set(hash, entry)
    entry.owners.add(owner)
    return this.#hold(entry)
  }

  /** Holds a blob, if it is stored. With `owner`, only if that has stored it or shares it. */
  hold(hash: string, owner?: string): HeldBlob | undefined {
    const entry = this.#entries.get(hash)
    return entry && (owner === undefined || entry.owners.has(owner)) ? this.#hold(entry) : undefined
  }

  /** Lets another owner hold a stored blob. */
  share(hash: string, owner: string): void {
    this.#entries.get(hash)?.owners.add(owner)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cancelExpiry?.()
    this.#cancelExpiry = () => {}
    this.#entries.clear()
    await rm(this.#init.folder, { recursive: true, force: true, maxRetries: 3 })
  }

  async #prepare(): Promise<void> {
    try {
      await rm(this.#init.folder, { recursive: true, force: true })
      await mkdir(this.#init.folder, { recursive: true, mode: 0o700 })
    } catch (error) {
      this.#ready = undefined
      throw error
    }
  }

  #hold(entry: Entry): HeldBlob {
    const { hash, sizeBytes, file, account } = entry
    let isHeld = true
    entry.holdCount++
    account.unused.delete(entry)
    const release = (): void => {
      if (!isHeld) return
      isHeld = false
      if (--entry.holdCount > 0) return
      entry.usedAt = this.#deps.clock.now()
      account.unused.add(entry)
      this.#scheduleExpiry()
    }
    return { hash, sizeBytes, file, [Symbol.dispose]: release }
  }

  #charge(account: Account, bytes: number): void {
    const { bytesMax } = this.#init
    for (;;) {
      const all = [...this.#accounts.values()]
      const isOverOwn = account.bytes + bytes > bytesMax / 2
      if (!isOverOwn && all.reduce((sum, one) => sum + one.bytes, bytes) <= bytesMax) break
      const payers = isOverOwn ? [account] : all.sort((one, other) => other.bytes - one.bytes)
      const [oldest] = payers.find(({ unused }) => unused.size > 0)?.unused ?? []
      if (oldest === undefined)
        throw new TaskQueueFullError('bytes of blobs in use', isOverOwn ? bytesMax / 2 : bytesMax)
      this.#evict(oldest)
    }
    account.bytes += bytes
  }

  async #checkDisk(bytes: number): Promise<void> {
    this.#uncheckedBytes += bytes + ENTRY_BYTES
    if (this.#uncheckedBytes < CHECKED_BYTES) return
    const { bavail, bsize } = await statfs(this.#init.folder)
    if (bavail * bsize >= FREE_BYTES_MIN) return void (this.#uncheckedBytes = 0)
    this.#expire(Infinity)
    throw new TaskQueueFullError('bytes that must stay free on the disk', FREE_BYTES_MIN)
  }

  #scheduleExpiry(): void {
    const { clock } = this.#deps
    this.#cancelExpiry ??= clock.schedule(clock.now() + UNUSED_MS_MAX / 4, () => {
      this.#cancelExpiry = undefined
      this.#expire(clock.now() - UNUSED_MS_MAX)
      if (this.#entries.size > 0) this.#scheduleExpiry()
    })
  }

  /** Evicts the blobs that were last used at or before a time. */
  #expire(time: MonotonicMs): void {
    for (const { unused } of this.#accounts.values()) {
      for (const entry of unused) if (entry.usedAt <= time) this.#evict(entry)
    }
  }

  #evict(entry: Entry): void {
    this.#entries.delete(entry.hash)
    entry.account.unused.delete(entry)
    this.#discard(entry)
  }

  #discard({ account, file, sizeBytes }: Pick<Entry, 'account' | 'file' | 'sizeBytes'>): void {
    account.bytes -= ENTRY_BYTES + sizeBytes
    rm(file, { force: true }).catch((error: unknown) =>
      this.#deps.logger.log('warn', 'a blob cannot be deleted', { file, error: String(error) }),
    )
  }
}
