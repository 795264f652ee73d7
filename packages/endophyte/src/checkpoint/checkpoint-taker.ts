import type { Clock, MonotonicMs } from '@mycelium/interface'
import { type Checkpoint, type EpochAttachment, PAGE_BYTES, type RamPrimary } from '@mycelium/ram'
import { encodeFullState, encodeStateChanges } from '../core/checkpoint/state-attachment.ts'
import type { DeviceState } from '../core/checkpoint/state-difference.ts'
import { QemuPausedError } from '../errors.ts'
import type { EpochReport } from '../host-types.ts'
import type { Machine } from '../machine/machine.ts'
import type { SavedState } from '../qemu/qemu-types.ts'
import { comparesContent } from './tracker-tiers.ts'

/** The number of pages that can be copied while QEMU saves its device state. */
const PAUSE_PAGES_MAX = 1_024
/** Copying this share of a guest's pages takes less time than one scan of them all. */
const SINGLE_SCAN_SHARE_MAX: number = 1 / 256
/** After a longer gap, the size of the last checkpoint does not predict the next. */
const PAUSE_GAP_MS_MAX = 20

const NOTHING = new Uint8Array()

export interface CheckpointTakerDeps {
  readonly machine: Machine
  readonly clock: Clock
  /** Returns whether a checkpoint may be taken. It is checked again just before the pause. */
  mayTake(): boolean
  /**
   * Called while the guest is paused, once the checkpoint is captured.
   *
   * @returns whether to resume the guest now. If not, {@link CheckpointTaker.continue} does.
   */
  captured(startedAt: MonotonicMs, pages: number): boolean
  /** Called if the guest was not resumed, because it was paused externally or has shut down. */
  paused(): void
  /** Called if the guest was resumed externally during the capture, which is then discarded. */
  torn(): void
}

/** The measurements taken while a checkpoint is captured. */
export type CheckpointMeasures = Pick<
  EpochReport,
  'startedAt' | 'pauseMs' | 'tailPages' | 'isHashed'
>

/** A checkpoint that is captured but not yet sent. */
export interface TakenCheckpoint {
  readonly startedAt: MonotonicMs
  /** Resolves once the guest is resumed, if it is. Sending need not wait for this. */
  readonly measures: Promise<CheckpointMeasures>
  /** When the guest was paused. */
  readonly stoppedAt: MonotonicMs
  /** Sends the checkpoint. Call it once, before the next one is taken. */
  seal(): Promise<Checkpoint>
}

/** Captures a machine's checkpoints (pause, capture, resume). It also pauses for throttling. */
export class CheckpointTaker {
  readonly #deps: CheckpointTakerDeps
  #head: Uint8Array | undefined
  #lastState: DeviceState | undefined
  /** The number of pages in the last checkpoint. */
  #pages = 0
  #startedAt: MonotonicMs = -Infinity
  /** The time between the starts of the last two checkpoints. */
  #gapMs = Infinity
  /** How often the guest was resumed externally. */
  #resumptions = 0
  /** The result of {@link pause}, for as long as the guest has not run since. */
  #paused: SavedState | undefined
  /** Whether each checkpoint includes page hashes. */
  isHashing = false

  constructor(deps: CheckpointTakerDeps) {
    this.#deps = deps
  }

  /** The device state of the last checkpoint. The next one overwrites its tail. */
  get state(): DeviceState | undefined {
    return this.#lastState
  }

  /** Reports that the guest was resumed externally. */
  resumed(): void {
    this.#resumptions++
    this.#paused = undefined
  }

  /**
   * Captures one checkpoint. Returns undefined if that was not possible.
   * @param isIdle - true if the guest has nothing to do, so that only the total time counts
   */
  async take(primary: RamPrimary, isIdle: boolean): Promise<TakenCheckpoint | undefined> {
    const { machine, clock } = this.#deps
    if (!this.#deps.mayTake()) return undefined
    try {
      this.#head ??= await machine.saveHead()
    } catch (error) {
      this.#expectPaused(error)
      return undefined
    }
    const capture = await primary.beginEpoch()
    const readsAll = comparesContent(primary.tracker.tier)
    const gapMs = clock.now() - this.#startedAt
    const mayBeMany = this.#pages > PAUSE_PAGES_MAX || gapMs > PAUSE_GAP_MS_MAX
    // Copy a large dirty set while the guest runs, so that the pause covers only a few pages.
    if (mayBeMany && !readsAll && !isIdle) await capture.precopy()
    // The scan after the devices' last writes is always needed. One before it lets pages be copied
    // while the devices are saved, which pays only if that takes longer than a scan.
    const scansOnce = readsAll || this.#expectsFewPages(gapMs)
    // The steps above may have taken a long time.
    if (!this.#deps.mayTake()) {
      capture.abandon()
      return undefined
    }
    const isHashed = this.isHashing
    const resumptions = this.#resumptions
    const startedAt = clock.now()
    this.#gapMs = startedAt - this.#startedAt
    this.#startedAt = startedAt
    const { stopped, state } = this.#paused ?? machine.stopAndSaveState()
    this.#paused = undefined
    // Both are awaited below; this keeps an early failure from being an unhandled rejection.
    state.catch(() => {})
    try {
      await stopped
    } catch (error) {
      capture.abandon()
      this.#expectPaused(error)
      return undefined
    }
    const stoppedAt = clock.now()
    machine.deviceMemory?.capture()
    if (scansOnce) await state
    await capture.capture()
    const tail = await state
    const tailPages = scansOnce ? 0 : await capture.captureTail()
    if (isHashed) await capture.hash()
    if (resumptions !== this.#resumptions) {
      // The guest ran during the copy, so the image is inconsistent.
      capture.abandon()
      this.#deps.torn()
      return undefined
    }
    this.#pages = primary.stats().waitingPages
    // The checkpoint is valid even if the guest has since been paused externally or has shut down.
    const resumes = this.#deps.captured(startedAt, this.#pages)
    const continued = resumes ? this.continue() : Promise.resolve()
    const attachment = this.#attachment(this.#head, tail, primary)
    return {
      startedAt,
      measures: continued.then(() => {
        return { startedAt, pauseMs: clock.now() - startedAt, tailPages, isHashed }
      }),
      stoppedAt,
      seal: () => capture.seal(attachment),
    }
  }

  /** Pauses the guest outside a capture. Returns false if it was already paused externally. */
  async pause(): Promise<boolean> {
    try {
      // The state serves the next capture, which then leaves the link idle for less time.
      this.#paused = this.#deps.machine.stopAndSaveState()
      await this.#paused.state
      return true
    } catch (error) {
      this.#paused = undefined
      this.#expectPaused(error)
      return false
    }
  }

  /** Pauses the guest outside a capture, and returns the device state that matches its memory. */
  async saveState(): Promise<DeviceState> {
    const { machine } = this.#deps
    const head = this.#head ?? (await machine.saveHead())
    const tail = await machine.stopAndSaveState().state
    machine.deviceMemory?.capture()
    return { head, tail, memory: machine.deviceMemory?.pack() }
  }

  async continue(): Promise<void> {
    this.#paused = undefined
    try {
      await this.#deps.machine.cont()
    } catch (error) {
      this.#expectPaused(error)
    }
  }

  /** Assumes that the guest has written at the rate of its last checkpoint for `gapMs`. */
  #expectsFewPages(gapMs: number): boolean {
    const pages = this.#pages * Math.max(1, gapMs / this.#gapMs)
    return pages * PAGE_BYTES <= this.#deps.machine.region.bytes * SINGLE_SCAN_SHARE_MAX
  }

  #attachment(head: Uint8Array, tail: Uint8Array, primary: RamPrimary): EpochAttachment {
    const last = this.#lastState
    const state = { head, tail, memory: this.#deps.machine.deviceMemory?.pack() }
    const difference = last && encodeStateChanges(last, state)
    // The new tail then dies young. Kept ones would cause full collections in an idle process.
    const kept = last?.tail.length === tail.length ? last.tail : new Uint8Array(tail.length)
    kept.set(tail)
    this.#lastState = { ...state, tail: kept }
    // Only a joining standby needs the full state (256 KiB). It was attached before the capture.
    const isWanted = primary.standbys().some(({ phase }) => phase !== 'in-sync')
    const full = isWanted || !difference ? encodeFullState(state) : NOTHING
    return { full, ...(difference && { difference }) }
  }

  #expectPaused(error: unknown): void {
    if (!(error instanceof QemuPausedError)) throw error
    this.#deps.paused()
  }
}
