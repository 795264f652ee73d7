/**
 * Checks the disk of the data folder without writing to it: an idle member must not wear out an SD
 * card.
 */
import { open, statfs, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import type { DiskFaultKind, Finding } from '@mycelium/component'
import { SHARED_FINDINGS } from '@mycelium/component/core'
import { diskRefusalOf } from '@mycelium/disk'
import { ignoring } from '@mycelium/interface/errors'
import { type DiskCheck, DiskState } from '../core/health/disk-state.ts'
import { FINDINGS } from '../core/health/findings.ts'

/** The disk is timed in ticks, so that a pause of this process does not count against it. */
const TICK_MS = 1_000
const CHECK_EVERY_TICKS = 3
/** A flush on a busy SD card takes seconds. A check that takes this long means a hung disk. */
const HUNG_TICKS = 10
/** With less free space, the node's logs will soon fail. */
const FREE_BYTES_MIN = 2 ** 20
/** A disk is nearly full with less than this share and this amount free. */
const NEARLY_FULL = { share: 0.1, bytes: 5 * 2 ** 30 }
/** `status` waits this long for a new check. */
const REFRESH_MS_MAX = 100

/** Checks a data directory every few seconds, one check at a time. */
export class DiskWatch implements Disposable {
  readonly #folder: string
  readonly #timer = setInterval(() => this.#tick(), TICK_MS).unref()
  readonly #state = new DiskState<DiskFaultKind>()
  #checking: Promise<void> | undefined
  /** The number of ticks since the last check began. */
  #ticks = 1

  constructor(folder: string) {
    this.#folder = folder
  }

  get kind(): DiskFaultKind | undefined {
    if (this.#checking !== undefined && this.#ticks >= HUNG_TICKS) return 'hung'
    const { current } = this.#state
    return current === 'nearly-full' ? undefined : current
  }

  get fault(): Finding | undefined {
    if (this.kind) return SHARED_FINDINGS[`data-disk-${this.kind}`]()
    return this.#state.current && FINDINGS['disk-nearly-full']()
  }

  /** Checks now, at most once a tick, and waits a moment for the result. */
  async refresh(): Promise<void> {
    if (this.#ticks === 0 || this.#checking !== undefined) return
    const late = Promise.withResolvers<void>()
    const timer = setTimeout(late.resolve, REFRESH_MS_MAX)
    await Promise.race([this.#check(), late.promise])
    clearTimeout(timer)
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  #tick(): void {
    if (++this.#ticks >= CHECK_EVERY_TICKS && this.#checking === undefined) void this.#check()
  }

  #check(): Promise<void> {
    this.#ticks = 0
    this.#checking = checkDisk(this.#folder).then((found) => {
      this.#state.checked(found)
      this.#checking = undefined
    })
    return this.#checking
  }
}

/** Never rejects. It does not settle while the disk hangs. */
async function checkDisk(folder: string): Promise<DiskCheck<DiskFaultKind>> {
  try {
    await using key = await open(join(folder, 'identity', 'node-key'), 'r')
    // Linux takes write access to the file system before it looks the name up (`do_unlinkat` in
    // fs/namei.c). So this fails on a read-only file system, and waits on a frozen one.
    await unlink(join(folder, 'no-such-file')).catch(ignoring('ENOENT'))
    // The file is clean, so this writes nothing. It sends the device a cache flush, and fails on a
    // file system that has shut down after errors.
    await key.datasync()
    const { blocks, bavail, bsize, files, ffree } = await statfs(folder)
    const isFull = (blocks > 0 && bavail * bsize < FREE_BYTES_MIN) || (files > 0 && ffree === 0)
    if (isFull) return 'full'
    const isLow = bavail < NEARLY_FULL.share * blocks && bavail * bsize < NEARLY_FULL.bytes
    return isLow ? 'nearly-full' : undefined
  } catch (error) {
    // Other errors, such as too many open files, say nothing about the disk.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 'emptied'
    return diskRefusalOf(error)?.kind
  }
}
