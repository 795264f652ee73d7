import { hostname } from 'node:os'
import type { AbortOptions } from '@mycelium/interface'
import { pause, unlessAborted } from '@mycelium/interface/system'
import { CLEANUP_MS_MAX, LOCK_RENEWAL_MS, LOCK_SETTLE_MS } from './constants.ts'
import { checkPresent, readDocuments, sealDocument, type Unlocked } from './documents.ts'
import { BackupLockedError, BackupTargetError } from './errors.ts'
import { type FileKind, idOf, pathOf } from './target.ts'

/** The content of a lock file. */
export interface Lock {
  readonly time: string
  readonly exclusive: boolean
  readonly hostname: string
  readonly pid: number
}

/**
 * restic's non-exclusive lock. It keeps `restic prune` from deleting blobs that a running backup
 * has decided to reuse. Safety rests on an unbroken chain of lock files, and not on clocks.
 */
export class SharedLock implements AsyncDisposable {
  readonly #repository: Unlocked
  /** The lock files that may exist, including those whose write has failed. */
  readonly #written = new Set<string>()
  /** Resolves when the writes so far have ended: to false if one may still take effect. */
  #areWritesOver = Promise.resolve(true)
  #current = ''
  #renewing: Promise<unknown> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined
  /** `restic unlock` tests whether a lock's process lives by sending it SIGHUP, which ends Node. */
  readonly #ignoreHangup = (): void => {}

  constructor(repository: Unlocked) {
    this.#repository = repository
  }

  /** Takes the lock, and renews it until `signal` aborts. Rejects with `ERR_BACKUP_LOCKED`. */
  async acquire(signal: AbortSignal): Promise<void> {
    process.on('SIGHUP', this.#ignoreHangup)
    // Checking first keeps a backup that cannot start from making a starting prune fail.
    await this.#checkOthers({ signal })
    this.#current = await this.#write({ signal })
    await pause(LOCK_SETTLE_MS, signal)
    await this.#checkOthers({ signal })
    // If the lock is lost meanwhile, the last renewal of the backup fails too.
    this.#timer = setInterval(() => void this.renew({ signal }).catch(() => {}), LOCK_RENEWAL_MS)
  }

  /**
   * Writes a document that refers to packs, and returns its id. Rejects with `ERR_BACKUP_LOCKED` if
   * the lock was removed at any time, because a prune may then have deleted those packs.
   */
  async publish(
    kind: 'index' | 'snapshots',
    value: object,
    options: AbortOptions,
  ): Promise<string> {
    await this.renew(options)
    return await this.#add(kind, sealDocument(this.#repository.cipher, value), options)
  }

  /** Rejects with `ERR_BACKUP_LOCKED` if the lock was removed at any time. */
  renew(options: AbortOptions): Promise<void> {
    const { target } = this.#repository
    const renewing = this.#renewing.then(async () => {
      const [before, next] = [this.#current, await this.#write(options)]
      if (!(await target.list('locks', options)).includes(before)) {
        throw new BackupLockedError(
          `this backup's lock at ${target.url} was removed, so a prune may have run: try again`,
        )
      }
      await this.#checkOthers(options)
      this.#current = next
      await target.remove(pathOf('locks', before), options)
      this.#written.delete(before)
    })
    this.#renewing = renewing.catch(() => {})
    return renewing
  }

  /**
   * Removes the lock, unless a write may still arrive at the target. A lock that stays only blocks
   * a prune, until `restic unlock`.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer)
    await this.#renewing
    await this.#remove()
    process.off('SIGHUP', this.#ignoreHangup)
  }

  async #remove(): Promise<void> {
    const signal = AbortSignal.timeout(CLEANUP_MS_MAX)
    if (!(await unlessAborted(this.#areWritesOver, signal).catch(() => false))) return
    const { target } = this.#repository
    await Promise.allSettled(
      [...this.#written].map((id) => target.remove(pathOf('locks', id), { signal })),
    )
  }

  async #write(options: AbortOptions): Promise<string> {
    await checkPresent(this.#repository, options)
    const time = new Date().toISOString()
    const lock: Lock = { time, exclusive: false, hostname: hostname(), pid: process.pid }
    const sealed = sealDocument(this.#repository.cipher, lock)
    this.#written.add(idOf(sealed))
    return await this.#add('locks', sealed, options)
  }

  /** Writes a file. An abort ends only the wait, so the write is tracked until it ends too. */
  async #add(kind: FileKind, sealed: Buffer, { signal }: AbortOptions): Promise<string> {
    signal?.throwIfAborted()
    const writing = this.#repository.target.add(kind, sealed, {})
    const isOver = writing.then(
      () => true,
      // A write without a response may be applied later. For a lock file that does no harm.
      (error: unknown) =>
        kind === 'locks' || !(error instanceof BackupTargetError && error.reason === 'unavailable'),
    )
    this.#areWritesOver = this.#areWritesOver.then(async (were) => (await isOver) && were)
    return await unlessAborted(writing, signal)
  }

  async #checkOthers(options: AbortOptions): Promise<void> {
    const { url } = this.#repository.target
    for await (const { id, value } of readDocuments<Lock>(this.#repository, 'locks', options)) {
      if (value?.exclusive === false) continue
      const holder = value
        ? `process ${value.pid} on ${value.hostname} since ${value.time}`
        : `the unreadable file ${pathOf('locks', id)}`
      const unlock = value ? 'restic unlock' : 'restic unlock --remove-all'
      throw new BackupLockedError(
        `the repository at ${url} is locked by ${holder}. Wait, or if no restic runs: ${unlock}`,
      )
    }
  }
}
