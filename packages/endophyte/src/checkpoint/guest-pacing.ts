import type { Clock, MonotonicMs } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import {
  type Compression,
  createPacer,
  LATENCY_PROFILES,
  type Pacer,
  type PacerInit,
  type Pacing,
  PAGE_BYTES,
  type RamPrimary,
  type StandbyStatus,
} from '@mycelium/ram'
import {
  BUSY_MS_MAX,
  BUSY_PAUSES,
  CONVERGE_MS,
  INTENSITY_STEP,
  POLL_INTERVAL_MS,
  POLL_SHARE_MAX,
} from '../constants.ts'
import { Convergence } from '../core/checkpoint/convergence.ts'
import { IdleBackoff } from '../core/checkpoint/idle-backoff.ts'
import { TransferDetector } from '../core/checkpoint/transfer-detector.ts'
import type { GuestBudget } from './guest-budget.ts'
import type { EndophyteEvents, MemoryLimits, VmConfig } from '../host-types.ts'
import type { Machine } from '../machine/machine.ts'
import type { OutputCommit } from './output-commit.ts'
import type { StatusLines } from '../status-lines.ts'
import { comparesContent } from './tracker-tiers.ts'

/** The longest interval while a guest gives memory back. */
const RELEASE_MS = 2_000
const COMPRESSIONS = { off: 'none', adaptive: 'lz4', on: 'zstd' } as const

/** The status text for each pacing state while the standbys lag behind. */
const LINES: Readonly<Record<Pacing['state'], string>> = {
  normal: 'it is slowed down',
  paused: 'it is paused until they do',
  degraded: 'its output waits for longer than usual',
  'best-effort': 'its output is released before they have it, and a failover may undo it',
}

export interface GuestPacingDeps {
  readonly clock: Clock
  readonly commit: OutputCommit
  readonly lines: StatusLines
  readonly budget: GuestBudget
  readonly machine: Pick<Machine, 'isComputing' | 'throttle'>
  /** Pauses the guest. Returns false if it was already paused externally. */
  pause(): Promise<boolean>
  /** Resumes the guest. */
  continue(): Promise<void>
  emit<Name extends keyof EndophyteEvents>(name: Name, detail: EndophyteEvents[Name]): void
}

/**
 * Throttles a guest while its standbys lag behind, and schedules its checkpoints. This is the I/O
 * shell around {@link Pacer}, which bounds the backlog in bytes. It also pauses the guest for the
 * {@link GuestBudget}, which bounds it in time.
 *
 * If the vCPUs cannot be throttled, the guest instead stays paused after each capture, for as long
 * as the intensity requires or until the checkpoint has arrived.
 */
export class GuestPacing {
  readonly #deps: GuestPacingDeps
  #limits: MemoryLimits = { isPaused: false, isBusy: false, bufferBytes: Infinity }
  readonly #pacer: Pacer
  /** The configured compression, which overrides the latency profile. */
  readonly #compression: Compression | undefined
  /** The backoff for idle guests. Undefined if an interval is configured. */
  readonly #idleBackoff: IdleBackoff | undefined
  /** True if the output interval is configured, and so does not adapt to the guest. */
  readonly #hasOutputInterval: boolean
  readonly #transfer = new TransferDetector()
  #reported: Pacing
  /** The highest intensity since the last capture. */
  #peak = 0
  /** The intensity in force, which the budget may have raised. */
  #intensity = 0
  #canThrottle = true
  /** True while this class keeps the guest paused outside a capture. */
  #isPaused = false
  /** The value of `limits.isPaused` that was last acted on. */
  #isPausedForMemory = false
  #pausedUntil: MonotonicMs = -Infinity
  #ranSince: MonotonicMs
  /** How long the last checkpoint paused the guest. */
  #pauseMs = 0
  /** True once a status line has reported that the standbys lag behind. */
  #isBehind = false
  /** The throttling for a pending migration. */
  #convergence: Convergence | undefined

  constructor(deps: GuestPacingDeps, config: VmConfig) {
    this.#deps = deps
    this.#hasOutputInterval = config.outputIntervalMs !== undefined
    const busy = this.#hasOutputInterval
      ? {}
      : { outputPausesMin: BUSY_PAUSES, outputIntervalMsMax: BUSY_MS_MAX }
    this.#pacer = createPacer({ ...pacerInitOf(config), ...busy })
    this.#compression = config.compression
    this.#idleBackoff = config.intervalMs === undefined ? new IdleBackoff() : undefined
    this.#reported = this.#pacer.pacing
    this.#ranSince = deps.clock.now()
  }

  get pacing(): Pacing {
    return this.#pacer.pacing
  }

  limit(limits: MemoryLimits): void {
    this.#limits = limits
    // The pacer sees pages only once they are captured, and one capture may take all of them.
    const isSmall = limits.bufferBytes < this.#pacer.bufferBytes
    this.#deps.budget.bufferBytes = isSmall && limits.isBusy ? limits.bufferBytes : undefined
  }

  /** @param isAwaited - whether a joining standby, a migration or a hash comparison needs one */
  nextEpochAt(isAwaited: boolean): MonotonicMs {
    const { isWaiting, isHeld } = this.#deps.commit
    if (this.#limits.isPaused !== this.#isPausedForMemory) return -Infinity
    // The guest first runs for as long as it was paused.
    if (this.#deps.budget.isDue) return this.#ranSince + (this.#isPaused ? 0 : this.#pauseMs)
    const last = { resumedAt: this.#ranSince, pauseMs: this.#pauseMs }
    const transferAt = this.isDueWhenIdle ? this.#transfer.checkpointAt(last) : Infinity
    const at = Math.min(this.#pacer.checkpointAt(isWaiting), transferAt)
    if (isAwaited || isWaiting || !isHeld || this.#isBehind) return at
    const releaseAt = this.#limits.isReleasing ? this.#ranSince + RELEASE_MS : Infinity
    return Math.max(at, Math.min(releaseAt, this.#idleBackoff?.until ?? at))
  }

  /** True if the next checkpoint should be taken as soon as the guest is idle, when it is free. */
  get isDueWhenIdle(): boolean {
    return !this.#hasOutputInterval && this.#deps.commit.isAwaited
  }

  /** True while the guest is kept paused outside a capture. */
  get isPaused(): boolean {
    return this.#isPaused
  }

  get isTransferring(): boolean {
    return this.#transfer.isTransferring
  }

  /** Returns whether the last captured checkpoint is of a transfer, and pays compression. */
  isCompressible(primary: RamPrimary): boolean {
    return this.#transfer.isCompressible(primary.stats().waitingPages * PAGE_BYTES)
  }

  /** Reports frames to or from the guest. */
  carried(bytes: number): void {
    this.#transfer.carried(bytes, this.#deps.clock.now())
  }

  /** Reports that a checkpoint is due because the guest is idle. */
  idled(): void {
    this.#transfer.idled()
  }

  /** Starts throttling the guest progressively for a migration. Returns the deadline. */
  converge(): MonotonicMs {
    const { profile } = this.pacing
    this.#convergence = new Convergence(this.#deps.clock.now(), CONVERGE_MS[profile])
    this.#deps.budget.isLeaving = true
    return this.#convergence.endsAt
  }

  /** Ends the throttling for a migration. */
  relax(): void {
    this.#convergence = undefined
    this.#deps.budget.isLeaving = false
  }

  /** True if little enough is left to send for the final pause, or if no migration is pending. */
  get isConverged(): boolean {
    return this.#convergence?.isReached ?? true
  }

  /** Reports a capture. Returns whether the guest may resume at once. */
  captured(startedAt: MonotonicMs, pages: number): boolean {
    this.#transfer.captured()
    this.#deps.budget.captured(pages, startedAt)
    const ranMs = startedAt - this.#ranSince
    const share = this.#canThrottle ? 0 : this.#peak
    this.#peak = this.pacing.intensity
    if (share > 0) this.#pausedUntil = this.#ranSince + ranMs / (1 - share)
    this.#isPaused = this.#mustPause()
    return !this.#isPaused
  }

  /** Records the pause of a checkpoint. The guest has resumed, unless it must stay paused. */
  resumed(startedAt: MonotonicMs, pauseMs: number): void {
    this.#ranSince = this.#deps.clock.now()
    this.#pauseMs = pauseMs
    this.#pacer.step({ type: 'checkpoint', startedAt, pauseMs }, this.#ranSince)
    this.#noteRunning()
  }

  /**
   * Updates the profile for a checkpoint that is about to be encoded.
   * @returns the compression that suits it, or undefined to keep the present one
   */
  taken(startedAt: MonotonicMs, primary: RamPrimary): Compression | undefined {
    const now = this.#deps.clock.now()
    this.#idleBackoff?.taken(startedAt, primary.stats().waitingPages)
    // The mean includes the queue of a full link, which would make a LAN seem a distant one.
    const trips = this.#awaited(primary).flatMap(
      ({ roundTripMs, roundTripLeastMs = roundTripMs }) => roundTripLeastMs ?? [],
    )
    if (trips.length === 0) return undefined
    // Output waits for the most distant standby.
    const { profile } = this.#pacer.step({ type: 'round-trip', ms: Math.max(...trips) }, now)
    if (this.#compression !== undefined) return undefined
    const hasTime = this.#idleBackoff?.isWorthCompressing && !this.#transfer.isTransferring
    if (hasTime || this.#deps.budget.isLinkLimited) return 'zstd'
    return COMPRESSIONS[LATENCY_PROFILES[profile].compression]
  }

  /**
   * Polls the backlog and adjusts throttling while a checkpoint is in flight, until `signal`
   * aborts.
   */
  async watch(primary: RamPrimary, signal: AbortSignal): Promise<void> {
    const { clock, budget } = this.#deps
    let stageAt = clock.now() + Math.max(POLL_INTERVAL_MS, this.#scanMs(primary) / POLL_SHARE_MAX)
    for (let isEncoded = false; ;) {
      const resumeAt =
        this.#isPaused && this.#pausedUntil > clock.now() ? this.#pausedUntil : Infinity
      await pause(Math.min(stageAt, this.countAt(primary), resumeAt) - clock.now(), signal, clock)
      if (signal.aborted) return
      const polledAt = clock.now()
      if (polledAt >= stageAt) {
        await primary.stage()
        stageAt =
          clock.now() + Math.max(POLL_INTERVAL_MS, (clock.now() - polledAt) / POLL_SHARE_MAX)
      }
      if (clock.now() >= this.countAt(primary)) budget.counted(await primary.countDirty())
      await this.#follow(primary, !signal.aborted)
      if (isEncoded || !this.#isPaused || !budget.isFull) continue
      isEncoded = true
      await primary.encodeAhead()
    }
  }

  /** Returns when the budget needs the dirty pages counted. */
  countAt(primary: RamPrimary): MonotonicMs {
    const { countAt, countedAt } = this.#deps.budget
    return Math.max(countAt, countedAt + this.#scanMs(primary) / POLL_SHARE_MAX)
  }

  /** Counts the dirty pages between two checkpoints. */
  async count(primary: RamPrimary): Promise<void> {
    const { budget, machine } = this.#deps
    // A burst that has ended cannot be slowed down any more.
    const isIdle = !this.#isPaused && machine.isComputing?.() === false
    budget.counted(isIdle ? 'idle' : await primary.countDirty())
    if (this.#isPaused || this.#intensity > 0) await this.#follow(primary, false)
  }

  /**
   * Reports that the checkpoint has arrived, or that none is needed.
   * @param pages - its size
   */
  async arrived(primary: RamPrimary, pages = 0): Promise<void> {
    this.#convergence?.arrived((pages * PAGE_BYTES) / this.#pacer.bufferBytes)
    this.#pausedUntil = -Infinity
    await this.#follow(primary, false)
    if (!this.#isBehind || this.#peak > 0) return
    this.#isBehind = false
    for (const state of Object.keys(LINES)) this.#deps.lines.over(`pacing ${state}`)
    this.#deps.lines.say('the standbys keep up with the guest again')
  }

  /** Reports that the guest was resumed externally. */
  continuedByOther(): void {
    this.#isPaused = false
    this.#noteRunning()
  }

  /** Where a scan reads all memory, it takes about as long as the last pause. */
  #scanMs(primary: RamPrimary): number {
    return comparesContent(primary.tracker.tier) ? this.#pauseMs : 0
  }

  #noteRunning(): void {
    this.#deps.budget.running(!this.#isPaused, this.#intensity > 0)
  }

  /** Returns the standbys that output waits for. After a migration, those may still be joining. */
  #awaited(primary: RamPrimary): readonly StandbyStatus[] {
    const { inSync } = this.#deps.commit
    return primary.standbys().filter(({ id, phase }) => phase === 'in-sync' || inSync.includes(id))
  }

  #mustPause(): boolean {
    const { clock, budget } = this.#deps
    if (this.#limits.isPaused) return true
    return this.pacing.state === 'paused' || clock.now() < this.#pausedUntil || budget.mustPause
  }

  /** @param isInFlight - false between checkpoints, when the budget needs a capture, not a pause */
  async #follow(primary: RamPrimary, isInFlight: boolean): Promise<void> {
    const { clock, machine, commit, budget } = this.#deps
    // The initial sync of a standby does not throttle the guest.
    const isAhead = this.#awaited(primary).length > 0
    budget.profile = isAhead ? this.pacing.profile : undefined
    // A smaller buffer is as full as the pacer's would be with this many times the backlog.
    const scale = Math.max(1, this.#pacer.bufferBytes / this.#limits.bufferBytes)
    const bytes = isAhead ? scale * primary.stats().waitingPages * PAGE_BYTES : 0
    const { intensity: needed, state } = this.#pacer.step({ type: 'backlog', bytes }, clock.now())
    const intensity = Math.max(needed, this.#convergence?.intensityAt(clock.now()) ?? 0)
    this.#peak = Math.max(this.#peak, intensity)
    this.#intensity = Math.max(intensity, budget.intensity)
    this.#canThrottle = machine.throttle(this.#intensity)
    commit.isBestEffort = state === 'best-effort'
    this.#report()
    const mustPause = this.#mustPause()
    this.#isPausedForMemory = this.#limits.isPaused
    const mayPause = isInFlight || state === 'paused' || this.#limits.isPaused
    if (this.#isPaused && !mustPause) {
      this.#isPaused = false
      this.#ranSince = clock.now()
      await this.#deps.continue()
    } else if (mustPause && !this.#isPaused && mayPause) {
      this.#isPaused = await this.#deps.pause()
    }
    this.#noteRunning()
  }

  #report(): void {
    const { pacing } = this
    const { state, intensity, profile } = pacing
    if (state !== 'normal' || intensity > 0) {
      this.#isBehind = true
      const text = `the standbys do not keep up with the guest: ${LINES[state]}`
      this.#deps.lines.say(text, `pacing ${state}`)
    }
    const reported = this.#reported
    const isSame =
      state === reported.state &&
      profile === reported.profile &&
      intensity > 0 === reported.intensity > 0 &&
      Math.abs(intensity - reported.intensity) < INTENSITY_STEP
    if (isSame) return
    this.#reported = pacing
    this.#deps.emit('pacing', pacing)
  }
}

const PACER_SETTINGS: ReadonlySet<string> = new Set<keyof PacerInit>([
  'bufferBytes',
  'throttle',
  'emergencyPause',
  'outputCommit',
  'intervalMs',
  'outputIntervalMs',
  'outputPausesMin',
  'outputIntervalMsMax',
])

/** Returns the pacer's part of a VM's settings. The pacer would warn of the others. */
export function pacerInitOf(config: VmConfig): PacerInit {
  return Object.fromEntries(Object.entries(config).filter(([name]) => PACER_SETTINGS.has(name)))
}
