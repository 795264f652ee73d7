import { setTimeout } from 'node:timers/promises'
import type { Random } from '@mycelium/interface'
import { BLOCK_BYTES, BlockLedger, contentOf } from '../core/block-ledger.ts'
import { DiskError, type NbdDisk } from './nbd-disk.ts'
import { DrillFailedError } from './until.ts'
import type { DiskCounts } from './volume-report.ts'

/** The disk spans more than one region of the dirty bitmap, and is still quick to compare. */
const BLOCKS = 1_280
export const DISK_BYTES: number = BLOCKS * BLOCK_BYTES
/** How many blocks a round writes concurrently, and how many each read of a full scan covers. */
const ROUND_BLOCKS = 16
const READ_BLOCKS = 64
/** On average, one in this many rounds ends with a flush. */
const FLUSH_ROUNDS = 4
/** The default pause between rounds, which leaves CPU time for the daemons. */
const REST_MS = 10

interface DiskWorkloadDeps {
  readonly random: Random
  /** Called with the error that ended the workload. */
  readonly onFailed: (error: unknown) => void
}

/** A workload that endlessly reads, writes and flushes random blocks, and checks every read. */
export class DiskWorkload {
  readonly counts: DiskCounts = {
    writes: 0,
    flushes: 0,
    reads: 0,
    missing: 0,
    stale: 0,
    damaged: 0,
    errors: 0,
  }
  readonly #deps: DiskWorkloadDeps
  readonly #restMs: number
  readonly #ledger = new BlockLedger(BLOCKS)
  #disk: NbdDisk | undefined
  #working: Promise<void> | undefined
  #mayFail = false
  #wantsAll = false
  #roundAt = performance.now()
  #waitMs = 0

  /** @param restMs - the pause between rounds */
  constructor(deps: DiskWorkloadDeps, restMs: number = REST_MS) {
    this.#restMs = restMs
    this.#deps = deps
  }

  /** Tolerates disk errors until the next `use`, because the owner is about to fail. */
  expectErrors(): void {
    this.#mayFail = true
  }

  /** Abandons pending requests and continues on this disk, starting with a full scan. */
  async use(disk: NbdDisk): Promise<void> {
    await this.stop()
    this.#disk = disk
    this.#mayFail = false
    this.#wantsAll = true
    this.#working = this.#work(disk).catch((error: unknown) => {
      if (error instanceof DiskError && this.#mayFail) return
      if (error instanceof DiskError) this.counts.errors++
      this.#deps.onFailed(error)
    })
  }

  async stop(): Promise<void> {
    this.expectErrors()
    this.#disk?.close()
    await this.#working
  }

  /** Requests a full scan before the next round. */
  readAll(): void {
    this.#wantsAll = true
  }

  /** The longest time between the ends of two rounds since the last call. */
  takeWaitMs(): number {
    const waitMs = Math.round(this.#waitMs)
    this.#waitMs = 0
    return waitMs
  }

  async #work(disk: NbdDisk): Promise<never> {
    const { random } = this.#deps
    for (;;) {
      if (this.#wantsAll) await this.#readAll(disk)
      const blocks = new Set(Array.from({ length: ROUND_BLOCKS }, () => random.below(BLOCKS)))
      const results = await Promise.allSettled(
        [...blocks].map((block) => this.#change(disk, block)),
      )
      const errors = results.flatMap((one) =>
        one.status === 'rejected' ? [one.reason as Error] : [],
      )
      // A disk error may be tolerated, so it must not hide a violation.
      const error = errors.find((one) => !(one instanceof DiskError)) ?? errors[0]
      if (error) throw error
      if (random.below(FLUSH_ROUNDS) === 0) {
        await disk.flush()
        this.#ledger.flushed()
        this.counts.flushes++
      }
      this.#endRound()
      await setTimeout(this.#restMs)
    }
  }

  async #readAll(disk: NbdDisk): Promise<void> {
    this.#wantsAll = false
    for (let first = 0; first < BLOCKS; first += READ_BLOCKS) {
      this.#judge(first, await disk.read(first * BLOCK_BYTES, READ_BLOCKS * BLOCK_BYTES))
      this.#endRound()
    }
  }

  /** Rewrites a block. It is read first, so that the write cannot hide a loss. */
  async #change(disk: NbdDisk, block: number): Promise<void> {
    this.#judge(block, await disk.read(block * BLOCK_BYTES, BLOCK_BYTES))
    const version = this.#ledger.begin(block)
    await disk.write(block * BLOCK_BYTES, contentOf(block, version))
    this.#ledger.written(block, version)
    this.counts.writes++
  }

  #judge(first: number, bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      this.counts.reads++
      const finding = this.#ledger.read(
        first + at / BLOCK_BYTES,
        bytes.subarray(at, at + BLOCK_BYTES),
      )
      if (finding === undefined) continue
      this.counts[finding.kind]++
      throw new DrillFailedError(finding.words)
    }
  }

  #endRound(): void {
    const now = performance.now()
    this.#waitMs = Math.max(this.#waitMs, now - this.#roundAt)
    this.#roundAt = now
  }
}
