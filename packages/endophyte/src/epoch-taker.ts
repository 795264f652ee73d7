import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { Checkpoint, EpochAttachment, RamPrimary } from '@mycelium/ram'
import {
  type DeviceState,
  encodeDeviceState,
  encodeStateDifference,
} from './core/state-difference.ts'
import { QemuPausedError } from './errors.ts'
import type { EpochReport } from './host-types.ts'
import type { Machine } from './machine.ts'
import { comparesContent } from './tiers.ts'

/** So many pages are copied in the time in which QEMU saves its devices. */
const PAUSE_PAGES_MAX = 1_024
/** After a longer time the last epoch says nothing of the pages of the next. */
const PAUSE_GAP_MS_MAX = 20

const NOTHING = new Uint8Array()

export interface EpochTakerDeps {
  readonly machine: Machine
  readonly clock: Clock
  /** Asked again right before the guest is stopped. */
  mayTake(): boolean
  /**
   * Called while the guest stands still, when everything of the epoch is captured.
   *
   * @returns whether the guest may go on; else {@link EpochTaker.continue} lets it
   */
  captured(startedAt: MonotonicMs): boolean
  /** The guest was not continued, because somebody else has paused it or it has shut down. */
  paused(): void
  /** Somebody continued the guest while it was captured: there is no epoch. */
  torn(): void
}

/** What was seen of an epoch on its way out of the machine. */
export type EpochMeasures = Pick<EpochReport, 'startedAt' | 'pauseMs' | 'tailPages' | 'isHashed'>

/** Captured, and not sent yet. */
export interface TakenEpoch {
  readonly startedAt: MonotonicMs
  /** When the guest goes on, if it does. The epoch need not wait for that. */
  readonly measures: Promise<EpochMeasures>
  /** When the guest stood still. */
  readonly stoppedAt: MonotonicMs
  /** Sends it. To be called once, before the next epoch. */
  seal(): Promise<Checkpoint>
}

/** Takes epochs of a machine: stop, capture, continue; and stops and continues it in between. */
export class EpochTaker {
  readonly #deps: EpochTakerDeps
  #head: Uint8Array | undefined
  #lastState: Uint8Array | undefined
  /** Of the last epoch. */
  #pages = 0
  #startedAt: MonotonicMs = -Infinity
  /** Times that somebody else continued the guest. */
  #resumptions = 0
  /** Page hashes with each epoch. */
  isHashing = false

  constructor(deps: EpochTakerDeps) {
    this.#deps = deps
  }

  /** Of the last epoch. */
  get state(): DeviceState | undefined {
    const [head, tail] = [this.#head, this.#lastState]
    return head && tail && { head, tail }
  }

  /** Somebody else continued the guest. */
  resumed(): void {
    this.#resumptions++
  }

  /** One epoch; nothing if it could not be taken. */
  async take(primary: RamPrimary): Promise<TakenEpoch | undefined> {
    const { machine, clock } = this.#deps
    if (!this.#deps.mayTake()) return undefined
    try {
      this.#head ??= await machine.saveHead()
    } catch (error) {
      this.#expectPaused(error)
      return undefined
    }
    const capture = await primary.beginEpoch()
    // A tier that reads all memory scans once, when the devices have written their last.
    const scansOnce = comparesContent(primary.tracker.tier)
    const mayBeMany =
      this.#pages > PAUSE_PAGES_MAX || clock.now() - this.#startedAt > PAUSE_GAP_MS_MAX
    // Many dirty pages are copied while the guest runs: it then stands still for few.
    if (mayBeMany && !scansOnce) await capture.precopy()
    // What was waited for may have taken long.
    if (!this.#deps.mayTake()) {
      capture.abandon()
      return undefined
    }
    const isHashed = this.isHashing
    const resumptions = this.#resumptions
    const startedAt = clock.now()
    this.#startedAt = startedAt
    const { stopped, state } = machine.stopAndSaveState()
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
    if (scansOnce) await state
    await capture.capture()
    const tail = await state
    const tailPages = scansOnce ? 0 : await capture.captureTail()
    if (isHashed) await capture.hash()
    if (resumptions !== this.#resumptions) {
      // The guest ran while it was copied: this is no image of one moment.
      capture.abandon()
      this.#deps.torn()
      return undefined
    }
    // If somebody paused the guest meanwhile, or it shut down, the epoch is good all the same.
    const continued = this.#deps.captured(startedAt) ? this.continue() : Promise.resolve()
    this.#pages = primary.stats().waitingPages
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

  /** Between epochs, or while one is sent. @returns false: somebody else has paused the guest */
  async pause(): Promise<boolean> {
    try {
      // QEMU answers for both together, and what it saves is as good as nothing.
      await this.#deps.machine.stopAndSaveState().state
      return true
    } catch (error) {
      this.#expectPaused(error)
      return false
    }
  }

  async continue(): Promise<void> {
    try {
      await this.#deps.machine.cont()
    } catch (error) {
      this.#expectPaused(error)
    }
  }

  #attachment(head: Uint8Array, tail: Uint8Array, primary: RamPrimary): EpochAttachment {
    const last = this.#lastState
    this.#lastState = tail
    const difference = last && encodeStateDifference(last, tail)
    // Only who joins gets the whole, a quarter of a MiB; and who joins was there at the beginning.
    const isWanted = primary.backups().some(({ phase }) => phase !== 'in-sync')
    const full = isWanted || !difference ? encodeDeviceState({ head, tail }) : NOTHING
    return { full, ...(difference && { difference }) }
  }

  #expectPaused(error: unknown): void {
    if (!(error instanceof QemuPausedError)) throw error
    this.#deps.paused()
  }
}
