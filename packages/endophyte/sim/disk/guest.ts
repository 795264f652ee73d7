/** A guest that writes and flushes its disk, and knows what a power failure may leave of that. */
import assert from 'node:assert/strict'
import type { GuestDisk } from '../../src/disk/guest-disk.ts'
import {
  BLOCK_BYTES,
  type Content,
  type FilesDeps,
  offsetOf,
  REGION_BLOCKS,
  REGIONS,
} from './files.ts'

export interface GuestDeps extends FilesDeps {
  /** Waits for less than this time. After a power cut it never resolves. */
  sleep(msMax: number): Promise<void>
  nextTag(): number
}

interface Write {
  readonly first: number
  readonly count: number
  readonly tag: number
  /** The number of writes that the guest had flushed when it made this one. */
  readonly flushed: number
}

/** How often QEMU itself flushes in a pause. */
const OWN_FLUSHES = 2

export class Guest {
  readonly #deps: GuestDeps
  readonly #disk: GuestDisk
  readonly #initial: Content
  readonly #writes: Write[] = []
  #flushed = 0
  #region = 0
  /** The usual number of writes before the guest turns to another region. */
  readonly #regionWrites: number
  #request: Promise<void> = Promise.resolve()
  #paused: PromiseWithResolvers<void> | undefined
  #isStopping = false
  readonly content: Content
  /** The number of writes before the last flush, write with FUA or snapshot. */
  promised = 0
  /** While it is set, the guest writes only to this region, and flushes often. */
  onlyRegion: number | undefined

  constructor(deps: GuestDeps, disk: GuestDisk, content: Content) {
    this.#deps = deps
    this.#disk = disk
    this.#regionWrites = deps.random.below(2) === 0 ? 2 : 25
    this.#initial = content.slice()
    this.content = content.slice()
  }

  get writeCount(): number {
    return this.#writes.length
  }

  /** The number of writes before the last flush. */
  get flushedCount(): number {
    return this.#flushed
  }

  async run(): Promise<never> {
    const { random, sleep } = this.#deps
    const flushPercent = [0, 3, 30][random.below(3)] ?? 0
    const restMs = [2, 8, 150][random.below(3)] ?? 0
    for (;;) {
      await sleep(restMs)
      while (this.#paused) await this.#paused.promise
      const percent = this.onlyRegion === undefined ? flushPercent : 30
      await (this.#request = random.below(100) < percent ? this.#flush() : this.#write(false))
    }
  }

  /** Pauses the guest as QEMU does, some time after it is asked to. */
  async pause(): Promise<void> {
    const stop = async (): Promise<void> => {
      this.#isStopping = true
      await this.#deps.sleep(3)
      this.#isStopping = false
      this.#paused = Promise.withResolvers()
      await this.#request
      for (let count = 0; count < OWN_FLUSHES; count++) await this.#disk.volume.flush()
    }
    const stopped = stop()
    this.#disk.stopping(stopped, OWN_FLUSHES)
    await stopped
  }

  resume(): void {
    this.#paused?.resolve()
    this.#paused = undefined
  }

  /**
   * Asserts that a disk is crash-consistent: it has all writes before any flush that another of its
   * writes has followed, and the first `required` ones.
   */
  checkCrashed(found: Content, required: number): void {
    const present = this.#writes.filter(({ tag }) => tag > 0 && found.includes(tag))
    const flushed = Math.max(required, present.at(-1)?.flushed ?? 0)
    const allowed = [...this.#initial].map((tag) => [tag])
    for (const [index, { first, count, tag }] of this.#writes.entries()) {
      for (let block = first; block < first + count; block++) {
        allowed[block] = index < flushed ? [tag] : [...(allowed[block] ?? []), tag]
      }
    }
    const isAllowed = found.every((tag, block) => allowed[block]?.includes(tag))
    assert.ok(isAllowed, "the active host's disk lacks a flushed write")
  }

  async #flush(): Promise<void> {
    const { random, coverage, nextTag } = this.#deps
    const kind = random.below(8)
    if (kind === 0) await this.#write(true)
    else if (kind === 1) await this.#disk.snapshots?.takeSnapshot(`${nextTag()}`)
    else {
      if (this.#isStopping) coverage.hit('a flush races with a pause')
      await this.#disk.volume.flush()
      this.#flushed = this.#writes.length
    }
    this.promised = this.#writes.length
  }

  async #write(fua: boolean): Promise<void> {
    const { random, nextTag } = this.#deps
    if (random.below(this.#regionWrites) === 0) this.#region = random.below(REGIONS)
    this.#region = this.onlyRegion ?? this.#region
    const start = random.below(REGION_BLOCKS)
    const kind = fua ? 'data' : (['discard', 'discard', 'zeroes'][random.below(8)] ?? 'data')
    const longest = kind === 'discard' ? REGION_BLOCKS : random.below(2) === 0 ? 1 : 8
    const count = 1 + random.below(Math.min(longest, REGION_BLOCKS - start))
    const [first, tag] = [this.#region * REGION_BLOCKS + start, kind === 'data' ? nextTag() : 0]
    this.#writes.push({ first, count, tag, flushed: this.#flushed })
    this.content.fill(tag, first, first + count)
    const bytes = new Uint8Array(count * BLOCK_BYTES)
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) bytes.set([tag % 256, tag >> 8], at)
    const { volume } = this.#disk
    if (kind === 'discard') await volume.discard(offsetOf(first), bytes.length)
    else await volume.write(offsetOf(first), bytes, { fua })
  }
}
