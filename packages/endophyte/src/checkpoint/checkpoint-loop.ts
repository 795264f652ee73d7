import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import {
  type Compression,
  type EpochName,
  JOIN_PAGES_MAX,
  type Pacing,
  type RamPrimary,
  type StandbyBase,
} from '@mycelium/ram'
import { PRECOPY_ROUNDS_MAX } from '../constants.ts'
import type { CapturedLines } from '../core/checkpoint/output-gate.ts'
import type { DeviceState } from '../core/checkpoint/state-difference.ts'
import type { DiskEpoch } from '../disk/disk-follower.ts'
import type { DiskSource } from '../disk/disk-source.ts'
import { CheckpointTaker, type TakenCheckpoint } from './checkpoint-taker.ts'
import { NotInSyncError, NotMovedError } from '../errors.ts'
import { GuestBudget } from './guest-budget.ts'
import { GuestPacing } from './guest-pacing.ts'
import type { EndophyteEvents, MemoryLimits, VmConfig } from '../host-types.ts'
import type { Machine } from '../machine/machine.ts'
import type { OutputCommit } from './output-commit.ts'
import type { StatusLines } from '../status-lines.ts'
import { type CheckpointArrival, CheckpointReports } from './checkpoint-reports.ts'

export interface CheckpointLoopDeps {
  readonly machine: Machine
  readonly clock: Clock
  readonly commit: OutputCommit
  readonly lines: StatusLines
  /** No checkpoint starts after this signal aborts. */
  readonly signal: AbortSignal
  /** Called when `isSending` has changed. */
  sendingChanged(): void
  emit<Name extends keyof EndophyteEvents>(name: Name, detail: EndophyteEvents[Name]): void
}

/** The final checkpoint of a paused guest, which both this host and the standbys have. */
export interface FinalCheckpoint {
  readonly name: EpochName
  /** The device state needed to resume from the local memory. */
  readonly state: DeviceState
  /** What the local memory holds. It is set if this host goes on as a standby. */
  readonly base?: StandbyBase | undefined
}

interface Leaving extends PromiseWithResolvers<FinalCheckpoint> {
  /** The standby that must have the final checkpoint. Undefined if any will do. */
  readonly to: NodeId | undefined
  readonly stopped: (at: MonotonicMs) => void
}

/** An abort reason. Without one, each abort would create an error with a stack trace. */
const ARRIVED = 'the epoch has arrived'

/** Takes and sends the checkpoints of a running guest, one at a time. */
export class CheckpointLoop {
  readonly budget: GuestBudget
  readonly reports: CheckpointReports
  /** True while a checkpoint is on its way to the standbys. */
  isSending = false
  readonly #deps: CheckpointLoopDeps
  readonly #taker: CheckpointTaker
  readonly #pacing: GuestPacing
  /** The console lines of the checkpoint being taken. */
  #captured: CapturedLines | undefined
  #capturedDisk: DiskEpoch | undefined
  #disk: DiskSource | undefined
  #isPausedByOther = false
  #isOff = false
  #isShutDown = false
  /** The pending request for a final checkpoint, after which the guest stays paused. */
  #leaving: Leaving | undefined
  /** True if the latest capture is the final one, so the guest was not resumed. */
  #isLast = false
  #wake: () => void = () => {}

  constructor(deps: CheckpointLoopDeps, config: VmConfig) {
    this.#deps = deps
    const { machine, clock, commit, lines, signal, emit } = deps
    const deliver = (frames: Uint8Array): void => {
      this.#pacing.carried(frames.length)
      machine.deliver(frames)
    }
    this.budget = new GuestBudget({ clock, deliver, wake: () => this.wake() }, config)
    this.reports = new CheckpointReports({ clock, emit, budget: this.budget })
    this.#taker = new CheckpointTaker({
      machine,
      clock,
      mayTake: () => !signal.aborted && !this.#isShutDown && !this.#isPausedByOther,
      captured: (startedAt, pages) => {
        this.#captured = commit.capture()
        const isEnding = this.#leaving !== undefined && this.#leaving.to === undefined
        this.#capturedDisk = this.#disk?.capture(isEnding)
        const mayGoOn = this.#pacing.captured(startedAt, pages)
        this.#isLast = this.#leaving !== undefined && this.#pacing.isConverged
        return mayGoOn && !this.#isLast
      },
      paused: () => {
        if (!this.#isOff && !this.#isShutDown) this.pausedByOther()
      },
      torn: () => {
        lines.say('the guest was resumed externally during a checkpoint, which is discarded')
      },
    })
    this.#pacing = new GuestPacing(
      {
        clock,
        commit,
        lines,
        emit,
        machine,
        budget: this.budget,
        pause: () => this.#taker.pause(),
        continue: async () => {
          if (!this.#isLast) await this.#taker.continue()
        },
      },
      config,
    )
    signal.addEventListener('abort', () => this.wake())
  }

  /** Sends page hashes with each checkpoint for the standbys to compare. This is slow. */
  set isHashing(isOn: boolean) {
    this.#taker.isHashing = isOn
    this.wake()
  }

  get pacing(): Pacing {
    return this.#pacing.pacing
  }

  /** Reports frames from the guest. */
  sent(frames: Uint8Array): void {
    this.#pacing.carried(frames.length)
    this.budget.sent()
  }

  /** Passes frames to the guest, as soon as a checkpoint has room for them. */
  receive(frames: Uint8Array): void {
    this.budget.receive(frames, this.#pacing.isTransferring)
  }

  limitMemory(limits: MemoryLimits): void {
    this.#pacing.limit(limits)
    this.wake()
  }

  /** Makes the loop reconsider when the next checkpoint is due. */
  wake(): void {
    this.#wake()
  }

  /** Reports that something other than this loop paused the guest. */
  pausedByOther(): void {
    if (this.#isPausedByOther) return
    this.#isPausedByOther = true
    this.#deps.machine.disk?.pausedByOther(true)
    this.#deps.lines.say('the guest was paused externally: no checkpoints until it resumes')
    this.wake()
  }

  /** Reports that something other than this loop resumed the guest. */
  continuedByOther(): void {
    this.#taker.resumed()
    this.#pacing.continuedByOther()
    if (!this.#isPausedByOther) return
    this.#isPausedByOther = false
    this.#deps.machine.disk?.pausedByOther(false)
    this.#deps.lines.say('the guest was resumed')
    this.wake()
  }

  /** Reports that the guest has powered off. It can still be captured, but not resumed. */
  poweredOff(): void {
    this.#isOff = true
  }

  /** Reports that the VM has ended, so there is nothing more to capture. */
  shutDown(): void {
    this.#isShutDown = true
  }

  /**
   * Takes a final checkpoint, after which the guest stays paused until {@link stay}. Resolves when
   * all in-sync standbys have it. If none has it, this rejects and the guest resumes.
   *
   * @param to - the standby that must have it. The guest is first throttled until little is left to
   * send. If that takes too long, this rejects with `ERR_ENDOPHYTE_NOT_MOVED`.
   * @param stopped - called when the guest is paused and the final checkpoint is in flight
   */
  async leave(to?: NodeId, stopped: Leaving['stopped'] = () => {}): Promise<FinalCheckpoint> {
    const { clock } = this.#deps
    this.throwIfLeaving()
    const leaving = { ...Promise.withResolvers<FinalCheckpoint>(), to, stopped }
    this.#leaving = leaving
    const endsAt = to === undefined ? Infinity : this.#pacing.converge()
    this.wake()
    const cancel = clock.schedule(endsAt, () => {
      // The final checkpoint is small, so either it arrives soon or the standby is lost.
      if (this.#isLast) return
      this.stay(new NotMovedError(`the guest writes faster than ${to} can receive: it stays`))
    })
    try {
      return await leaving.promise
    } finally {
      cancel()
    }
  }

  /** @throws {NotMovedError} if a {@link leave} has begun, and was not cancelled */
  throwIfLeaving(): void {
    if (this.#leaving === undefined) return
    throw new NotMovedError('the guest is already being moved or shut down')
  }

  /** Cancels a pending {@link leave}, and lets the guest continue here. */
  stay(reason: Error): void {
    if (this.#leaving === undefined) return
    this.#leaving.reject(reason)
    this.#leaving = undefined
    this.#pacing.relax()
    this.wake()
  }

  /** Pauses the guest for good, and returns its device state. Call it after `run` has ended. */
  async saveState(): Promise<DeviceState> {
    return await this.#taker.saveState()
  }

  /** Runs until the signal aborts. Rejects if QEMU or memory tracking fails. */
  async run(primary: RamPrimary, disk?: DiskSource): Promise<void> {
    this.#disk = disk
    try {
      await this.#run(primary)
    } finally {
      this.#failLeave()
    }
  }

  async #run(primary: RamPrimary): Promise<void> {
    const { signal } = this.#deps
    while (!signal.aborted) {
      const isIdle = await this.#untilDue(primary)
      if (signal.aborted) return
      if (this.#isShutDown || this.#isPausedByOther || primary.standbys().length === 0) {
        this.#failLeave()
        const woken = this.#woken()
        await this.#pacing.arrived(primary)
        await woken
        continue
      }
      await this.#precopy(primary)
      await this.#takeAndSend(primary, isIdle)
    }
  }

  /** Copies dirty pages while the guest runs, for standbys that are not yet in sync. */
  async #precopy(primary: RamPrimary): Promise<void> {
    // Output waits for the standbys in the record, and a fill would leave them unusable.
    if (this.#deps.commit.inSync.length > 0) return
    for (let round = 0; round < PRECOPY_ROUNDS_MAX; round++) {
      if (this.#deps.signal.aborted) return
      if ((await primary.precopy()) <= JOIN_PAGES_MAX) return
    }
  }

  async #takeAndSend(primary: RamPrimary, isIdle: boolean): Promise<void> {
    const taken = await this.#taker.take(primary, isIdle || this.#pacing.isPaused)
    const lines = this.#captured
    this.#captured = undefined
    if (taken === undefined) return this.#failLeave()
    this.#compress(primary, this.#pacing.taken(taken.startedAt, primary))
    const resumed = taken.measures.then(({ startedAt, pauseMs }) => {
      this.#pacing.resumed(startedAt, pauseMs)
    })
    if (this.#isLast) this.#leaving?.stopped(taken.stoppedAt)
    const arrival = new AbortController()
    this.isSending = true
    this.#deps.sendingChanged()
    const sent = this.#send(taken, lines, primary).finally(() => {
      this.isSending = false
      this.#deps.sendingChanged()
      arrival.abort(ARRIVED)
    })
    const watched = resumed.then(() => this.#pacing.watch(primary, arrival.signal))
    const [arrived] = await Promise.all([sent, watched])
    if (this.#isLast) await this.#completeLeave(arrived)
    if (this.#deps.signal.aborted) return
    if (this.#isLast) await this.#taker.continue()
    this.#isLast = false
    await this.#pacing.arrived(primary, arrived?.dirtyPages)
  }

  /** References are found in whole pages, so a packed message is compressed after that. */
  #compress(primary: RamPrimary, compression: Compression | undefined): void {
    if (compression === undefined) return
    const isWanted = compression !== 'none' || this.#pacing.isCompressible(primary)
    primary.setCompression(this.#disk?.compress(isWanted) ? 'none' : compression)
  }

  /** Resolves a {@link leave}, and waits until the guest has moved or must resume here. */
  async #completeLeave(arrived: CheckpointArrival | undefined): Promise<void> {
    const { to, resolve } = this.#leaving ?? {}
    const { state } = this.#taker
    const isHeld = to === undefined ? arrived !== undefined : arrived?.by.includes(to)
    if (!arrived || !isHeld || !state) return this.#failLeave()
    resolve?.({ name: arrived.name, state })
    while (this.#leaving !== undefined && !this.#deps.signal.aborted) await this.#woken()
  }

  /** Fails a pending {@link leave}, because no standby will get the final checkpoint. */
  #failLeave(): void {
    this.stay(new NotInSyncError('no standby has the last checkpoint: it stays'))
  }

  /** Sends a checkpoint and waits for all in-sync standbys. Returns undefined if none has it. */
  async #send(
    { measures, seal }: TakenCheckpoint,
    lines: CapturedLines | undefined,
    primary: RamPrimary,
  ): Promise<CheckpointArrival | undefined> {
    // The disk goes first, so that a checkpoint is complete as soon as its memory is.
    if (this.#capturedDisk) await this.#disk?.send(this.#capturedDisk)
    const checkpoint = await seal().finally(() => this.#disk?.sealed())
    if (lines) this.#deps.commit.sealed(lines, checkpoint.name.counter)
    const sentAt = this.#deps.clock.now()
    this.#disk?.sendAhead()
    const measured = await measures
    const acknowledgement = await checkpoint.acknowledged.catch(() => {})
    if (!acknowledgement) return undefined // replication was stopped
    const { name, dirtyPages } = checkpoint
    const arrival = { ...acknowledgement, name, dirtyPages }
    this.reports.arrived({ ...arrival, measured, sentAt }, primary, this.#disk)
    // Nobody has it if a standby is still syncing, or the last one was lost.
    return arrival.by.length > 0 ? arrival : undefined
  }

  /**
   * Waits until a checkpoint is due, or until the VM ends here.
   * @returns true if it is due because the guest is idle
   */
  async #untilDue(primary: RamPrimary): Promise<boolean> {
    const { clock, machine, signal } = this.#deps
    let isIdle = false
    const idle = (): void => {
      isIdle = true
      this.#pacing.idled()
      this.wake()
    }
    let unwatch: (() => void) | undefined
    while (!signal.aborted && !isIdle) {
      const isJoining = primary.standbys().some(({ phase }) => phase !== 'in-sync')
      const isAwaited = isJoining || this.#leaving !== undefined || this.#taker.isHashing
      const at = this.#pacing.nextEpochAt(isAwaited)
      if (clock.now() >= at) break
      const countAt = this.#isPausedByOther ? Infinity : this.#pacing.countAt(primary)
      if (clock.now() >= countAt) {
        await this.#pacing.count(primary)
        continue
      }
      const woken = this.#woken()
      const cancel = clock.schedule(Math.min(at, countAt), () => this.wake())
      if (this.#pacing.isDueWhenIdle) unwatch ??= machine.whenIdle(idle)
      await woken
      cancel()
      // Each frame starts a new watch, whose first polls block. A transfer has too many for that.
      if (this.#pacing.isTransferring) continue
      unwatch?.()
      unwatch = undefined
    }
    unwatch?.()
    return isIdle
  }

  #woken(): Promise<void> {
    if (this.#deps.signal.aborted) return Promise.resolve()
    return new Promise((resolve) => {
      this.#wake = resolve
    })
  }
}
