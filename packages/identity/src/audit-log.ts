/** The audit log, stored in its own directory (mode 0700, files 0600). */
import { join } from 'node:path'
import {
  FolderSyncError,
  createWholeFile,
  lockFolder,
  removeFile,
  replaceFile,
  writeAll,
} from '@mycelium/disk'
import type { Clock, Defaulted, Logger, Random } from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import { AUDIT_HEAD_NAME, AUDIT_SEGMENT_BYTES_MAX, segmentPath } from './audit-files.ts'
import { findTail } from './audit-tail.ts'
import type { OpenSegment } from './audit-tail.ts'
import { SEGMENT_MAGIC, checkEntry } from './core/audit-codec.ts'
import type { AuditEntry, AuditSink } from './core/audit-entry.ts'
import { AuditCore } from './core/audit.ts'
import type { AuditEffect, AuditInput } from './core/audit.ts'
import type { Signer } from './core/model.ts'
import { createCrypto } from './crypto.ts'
import { openPrivateFolder } from './disk/private-paths.ts'
import { IdentityClosedError, IdentityLockedError, IdentityWriteError } from './disk-errors.ts'

/** The default size limit of the log, about 250,000 typical entries. */
const BYTES_MAX: number = 2 ** 26
/** The default segment size: what is dropped at a time, and what is read on opening. */
const SEGMENT_BYTES: number = 2 ** 21
/** The most entries and signatures queued for the disk (under 2 MiB). More are counted as lost. */
export const AUDIT_WAITING_MAX = 4_096
/** The maximum size of one write and flush. */
const BATCH_BYTES_MAX: number = 2 ** 18
/** The delay before a failed write is retried. */
const RETRY_MS = 10_000

export interface AuditLogDeps {
  readonly clock: Clock
  readonly random: Random
  readonly signer: Signer
  /** The node's previous key, which may have signed the log before a key rotation. */
  readonly formerSigner?: Signer
  readonly logger?: Logger
}

export interface AuditLogInit {
  /** The log's directory. It is created if missing. */
  readonly folder: string
  /**
   * The maximum total size of all files. Above it, the oldest segment is deleted and a signed entry
   * records that.
   *
   * @default 67108864
   */
  readonly bytesMax?: number
  /**
   * The size of a segment, from 65,536 to half of `bytesMax` minus 32,768. Smaller segments drop
   * less at a time but need more files.
   *
   * @default 2097152
   */
  readonly segmentBytes?: number
}

export interface AuditMetrics {
  /** The number of the last entry. */
  readonly entries: number
  /** The number of entries dropped because the disk did not accept writes. */
  readonly lost: number
  /** The number of operations queued for the disk. */
  readonly waiting: number
  /** The total size of all segments, including queued writes. */
  readonly bytes: number
  readonly isFailing: boolean
  /** The write error, while `isFailing` is true. */
  readonly failure?: Error
}

/** A tamper-evident log of security events. */
export interface AuditLog extends AuditSink, AsyncDisposable {
  readonly metrics: AuditMetrics
  /**
   * Resolves when all earlier entries are durable, including aggregated entries about
   * unauthenticated peers.
   *
   * @throws {IdentityWriteError} the write failed. It is retried unless `doubt` is set
   */
  flush(): Promise<void>
  /**
   * Switches to a new signing key, in an entry that the current key signs. Rejects like `flush`.
   */
  rotateKey(signer: Signer): Promise<void>
  /** Signs and closes the log. Idempotent. Rejects like `flush`, but always releases the lock. */
  stop(): Promise<void>
}

/**
 * Opens or creates an audit log. Entries dropped while the disk rejects writes are counted in a
 * separate entry.
 *
 * @throws {IdentityLockedError}
 * @throws {IdentityUnsafePathError}
 * @throws {AuditDamagedError} signed entries are missing, or another key signed the log
 * @throws {IdentityWriteError}
 */
export async function createAuditLog(
  given: Defaulted<AuditLogDeps>,
  init: AuditLogInit,
): Promise<AuditLog> {
  checkFactory(
    'createAuditLog',
    [given, { signer: 'object' }],
    [init, { folder: 'string', bytesMax: 'number?', segmentBytes: 'number?' }],
  )
  const deps = withClockAndRandom(given)
  const { bytesMax = BYTES_MAX, segmentBytes = SEGMENT_BYTES } = init
  if (segmentBytes > AUDIT_SEGMENT_BYTES_MAX) {
    throw new RangeError(`segmentBytes: at most ${AUDIT_SEGMENT_BYTES_MAX} (got ${segmentBytes})`)
  }
  const crypto = createCrypto()
  const core = new AuditCore({ crypto, signer: deps.signer }, { bytesMax, segmentBytes })
  const folder = await openPrivateFolder(init.folder)
  const release = await lockFolder(folder, 'mycelium-audit').catch((cause: unknown) => {
    throw new IdentityWriteError(join(folder, 'lock'), false, { cause })
  })
  if (release === undefined) throw new IdentityLockedError(folder)
  try {
    const found = await findTail(folder, crypto, deps)
    const log = new FolderAuditLog({ deps, core, folder, release, file: found?.file })
    const id = deps.random.bytes(16)
    await log.begin(found === undefined ? { kind: 'begin', id } : found.input)
    return log
  } catch (error) {
    await release()
    throw error
  }
}

interface Parts {
  readonly deps: AuditLogDeps
  readonly core: AuditCore
  readonly folder: string
  readonly release: () => Promise<void>
  readonly file: OpenSegment | undefined
}

class FolderAuditLog implements AuditLog {
  readonly #deps: AuditLogDeps
  readonly #core: AuditCore
  readonly #folder: string
  readonly #release: () => Promise<void>
  /** The effects that are not durable yet, in order. */
  readonly #waiting: AuditEffect[] = []
  #file: OpenSegment | undefined
  #pumping: Promise<void> = Promise.resolve()
  #isPumping = false
  #failure: IdentityWriteError | undefined
  #retryAt: number | undefined
  #cancelTimer: () => void = () => {}
  #lostAll = 0
  /** The number of lost entries that the log does not record yet. */
  #lost = 0
  #stopped: Promise<void> | undefined

  constructor({ deps, core, folder, release, file }: Parts) {
    this.#deps = deps
    this.#core = core
    this.#folder = folder
    this.#release = release
    this.#file = file
  }

  get metrics(): AuditMetrics {
    return {
      entries: this.#core.number,
      lost: this.#lostAll,
      waiting: this.#waiting.length,
      bytes: this.#core.bytes,
      isFailing: this.#failure !== undefined,
      ...(this.#failure && { failure: this.#failure }),
    }
  }

  async begin(input: AuditInput): Promise<void> {
    try {
      this.#step(input)
      await this.#settle()
    } catch (error) {
      this.#cancelTimer()
      await this.#file?.handle.close()
      throw error
    }
  }

  append(entry: AuditEntry): void {
    if (this.#stopped !== undefined || !this.#hasRoom()) {
      checkEntry(entry)
      this.#lost++
      this.#lostAll++
      return
    }
    this.#recordLost()
    this.#step({ kind: 'entry', entry })
  }

  async flush(): Promise<void> {
    if (this.#stopped !== undefined) return await this.#stopped
    this.#recordLost()
    this.#step({ kind: 'flush' })
    await this.#settle()
  }

  async rotateKey(signer: Signer): Promise<void> {
    if (this.#stopped !== undefined) throw new IdentityClosedError('audit log')
    this.#step({ kind: 'rotate', signer })
    await this.#settle()
  }

  stop(): Promise<void> {
    return (this.#stopped ??= this.#close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  async #close(): Promise<void> {
    try {
      this.#recordLost()
      this.#step({ kind: 'close' })
      await this.#settle()
    } finally {
      this.#cancelTimer()
      await this.#file?.handle.close()
      await this.#release()
    }
  }

  #hasRoom(): boolean {
    return this.#failure?.doubt !== true && this.#waiting.length < AUDIT_WAITING_MAX
  }

  #recordLost(): void {
    if (this.#lost === 0 || !this.#hasRoom()) return
    const count = this.#lost
    this.#lost = 0
    this.#step({ kind: 'lost', count })
  }

  #step(input: AuditInput): void {
    const { clock } = this.#deps
    const time = { now: clock.now(), unixMs: Math.floor(clock.unixMs()) }
    this.#waiting.push(...this.#core.step(input, time))
    // After a failure, only the retry timer or a waiting caller tries again.
    if (this.#failure === undefined) void this.#pump()
    this.#arm()
  }

  #arm(): void {
    this.#cancelTimer()
    const ends = [this.#core.nextDeadline(), this.#retryAt].filter((at) => at !== undefined)
    if (ends.length === 0) return
    this.#cancelTimer = this.#deps.clock.schedule(Math.min(...ends), () => {
      if (this.#retryAt !== undefined && this.#retryAt <= this.#deps.clock.now()) {
        this.#retryAt = undefined
        void this.#pump()
      }
      this.#step({ kind: 'tick' })
    })
  }

  /**
   * Writes the queue now.
   * @throws {IdentityWriteError}
   */
  async #settle(): Promise<void> {
    await this.#pump()
    if (this.#failure !== undefined) throw this.#failure
  }

  /** Starts draining the queue unless that is under way. Never rejects. */
  #pump(): Promise<void> {
    if (!this.#isPumping) this.#pumping = this.#executeAll()
    return this.#pumping
  }

  async #executeAll(): Promise<void> {
    this.#isPumping = true
    try {
      while (this.#waiting.length > 0 && this.#failure?.doubt !== true) {
        await this.#executeNext()
        this.#failure = undefined
        this.#retryAt = undefined
      }
    } catch (cause) {
      this.#fail(cause)
    } finally {
      this.#isPumping = false
    }
  }

  #fail(cause: unknown): void {
    const path = join(this.#folder, AUDIT_HEAD_NAME)
    const isKnown = cause instanceof IdentityWriteError
    const doubt = cause instanceof FolderSyncError
    this.#failure = isKnown ? cause : new IdentityWriteError(path, doubt, { cause })
    this.#deps.logger?.log('error', 'audit-write-failed', { error: this.#failure })
    if (this.#failure.doubt) {
      // Writing stops for good, so queued and future entries are lost.
      const entries = this.#waiting.filter(({ kind }) => kind === 'append').length
      this.#lostAll += entries
      this.#waiting.length = 0
    } else if (this.#stopped === undefined) {
      this.#retryAt = this.#deps.clock.now() + RETRY_MS
      this.#arm()
    }
  }

  /** Executes one batch of frames, one head update or one deletion, and dequeues it. */
  async #executeNext(): Promise<void> {
    const [next] = this.#waiting
    if (next === undefined) return
    if (next.kind === 'drop') {
      await removeFile(segmentPath(this.#folder, next.segment))
      this.#waiting.shift()
      return
    }
    const batch = batchOf(this.#waiting)
    if (batch.frames.length > 0) {
      await this.#appendFrames(batch.segment, Buffer.concat(batch.frames))
      // Only the last head of the batch needs to be written.
      this.#waiting.splice(0, batch.count, ...(batch.head === undefined ? [] : [batch.head]))
      return
    }
    if (next.kind === 'head') {
      await replaceFile(join(this.#folder, AUDIT_HEAD_NAME), next.payload)
      this.#waiting.shift()
    }
  }

  async #appendFrames(first: number, bytes: Buffer): Promise<void> {
    const path = segmentPath(this.#folder, first)
    const file = this.#file
    if (file?.first !== first) {
      const whole = Buffer.concat([SEGMENT_MAGIC, bytes])
      const handle = await createWholeFile(path, whole)
      this.#file = { first, handle, length: whole.length }
      await file?.handle.close()
      return
    }
    try {
      await writeAll(file.handle, bytes, file.length)
    } catch (cause) {
      await file.handle.truncate(file.length).catch(() => {
        throw new IdentityWriteError(path, true, { cause })
      })
      throw new IdentityWriteError(path, false, { cause })
    }
    try {
      await file.handle.datasync()
    } catch (cause) {
      // After a failed flush the kernel may have dropped the pages, so a retry cannot be trusted.
      throw new IdentityWriteError(path, true, { cause })
    }
    file.length += bytes.length
  }
}

/** Returns the leading frames of the queue that fit in one write, and the last head among them. */
function batchOf(waiting: readonly AuditEffect[]): {
  readonly segment: number
  readonly frames: readonly Uint8Array[]
  readonly head: AuditEffect | undefined
  readonly count: number
} {
  const frames: Uint8Array[] = []
  let segment: number | undefined
  let head: AuditEffect | undefined
  let bytes = 0
  let count = 0
  for (const effect of waiting) {
    if (effect.kind === 'drop') break
    if (effect.kind === 'head') {
      // A head at the front of the queue is written by itself.
      if (count === 0) break
      head = effect
    } else {
      segment ??= effect.segment
      bytes += effect.frame.length
      if (effect.segment !== segment || (frames.length > 0 && bytes > BATCH_BYTES_MAX)) break
      frames.push(effect.frame)
    }
    count++
  }
  return { segment: segment ?? 0, frames, head, count }
}
