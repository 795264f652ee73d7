import { hostname } from 'node:os'
import type { AbortOptions } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { CLEANUP_MS_MAX, LOCK_RENEWAL_MS, LOCK_SETTLE_MS } from './constants.ts'
import { readDocuments, sealDocument, type Unlocked } from './documents.ts'
import { BackupLockedError } from './errors.ts'
import { idOf, pathOf } from './target.ts'

/** The content of a lock file. */
interface Lock {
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
  #current = ''
  #renewing: Promise<unknown> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined

  constructor(repository: Unlocked) {
    this.#repository = repository
  }

  /** Takes the lock, and renews it until `signal` aborts. Rejects with `ERR_BACKUP_LOCKED`. */
  async acquire(signal: AbortSignal): Promise<void> {
    // Checking first keeps a backup that cannot start from making a starting prune fail.
    await this.#checkOthers({ signal })
    this.#current = await this.#write({ signal })
    await pause(LOCK_SETTLE_MS, signal)
    await this.#checkOthers({ signal })
    // If the lock is lost meanwhile, the last renewal of the backup fails too.
    this.#timer = setInterval(() => void this.renew({ signal }).catch(() => {}), LOCK_RENEWAL_MS)
  }

  /** Renews the lock. Rejects with `ERR_BACKUP_LOCKED` if it was removed at any time. */
  renew(options: AbortOptions): Promise<void> {
    const { target } = this.#repository
    const renewing = this.#renewing.then(async () => {
      const [before, next] = [this.#current, await this.#write(options)]
      if (!(await target.list('locks', options)).includes(before)) {
        throw new BackupLockedError(
          `this backup's lock at ${target.url} was removed, so a prune may have run: try again`,
        )
      }
      this.#current = next
      await target.remove(pathOf('locks', before), options)
      this.#written.delete(before)
    })
    this.#renewing = renewing.catch(() => {})
    return renewing
  }

  /** Removes the lock if it can. One that stays only blocks a prune, until `restic unlock`. */
  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer)
    await this.#renewing
    const signal = AbortSignal.timeout(CLEANUP_MS_MAX)
    const { target } = this.#repository
    await Promise.allSettled(
      [...this.#written].map((id) => target.remove(pathOf('locks', id), { signal })),
    )
  }

  async #write(options: AbortOptions): Promise<string> {
    const { target, cipher } = this.#repository
    const time = new Date().toISOString()
    const lock: Lock = { time, exclusive: false, hostname: hostname(), pid: process.pid }
    const sealed = sealDocument(cipher, lock)
    this.#written.add(idOf(sealed))
    return await target.add('locks', sealed, options)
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
