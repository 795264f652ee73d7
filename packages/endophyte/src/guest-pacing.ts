import type { Clock, MonotonicMs } from '@mycelium/interface'
import {
  type Compression,
  createPacer,
  LATENCY_PROFILES,
  type Pacer,
  PAGE_BYTES,
  type Pacing,
  type RamPrimary,
} from '@mycelium/ram'
import {
  BUSY_PAUSES,
  CONVERGE_MS,
  INTENSITY_STEP,
  POLL_INTERVAL_MS,
  LOOKS_PART_MAX,
} from './constants.ts'
import { Convergence } from './core/convergence.ts'
import { Quiet } from './core/quiet.ts'
import type { EndophyteEvents, VmConfig } from './host-types.ts'
import type { Brake } from './machine.ts'
import type { OutputCommit } from './output-commit.ts'
import { sleep } from './sleep.ts'
import type { StatusLines } from './status-lines.ts'
import { comparesContent } from './tiers.ts'

const COMPRESSIONS = { off: 'none', adaptive: 'lz4', on: 'zstd' } as const

/** What people are told while backups do not keep up. */
const LINES: Readonly<Record<Pacing['state'], string>> = {
  normal: 'it is slowed down',
  paused: 'it stands still until they do',
  degraded: 'its output waits for longer than usual',
  'best-effort': 'its output is seen before they hold it, and a failover may undo it',
}

export interface GuestPacingDeps {
  readonly clock: Clock
  readonly commit: OutputCommit
  readonly lines: StatusLines
  /** All are slowed down alike. */
  readonly brakes: readonly Brake[]
  /** Has the guest stand still. False: somebody else has paused it. */
  pause(): Promise<boolean>
  /** Lets it go on. */
  continue(): Promise<void>
  emit<Name extends keyof EndophyteEvents>(name: Name, detail: EndophyteEvents[Name]): void
}

/**
 * Slows a guest down while its backups do not keep up, and says when its next epoch is due: the I/O
 * shell around {@link Pacer}.
 *
 * Where a brake does not work the guest is not continued at once after its capture, but stands
 * still for as long as the intensity asks for, or until the epoch has arrived.
 */
export class GuestPacing {
  readonly #deps: GuestPacingDeps
  readonly #pacer: Pacer
  /** Given: it does not follow the profile. */
  readonly #compression: Compression | undefined
  /** None where an interval is given. */
  readonly #quiet: Quiet | undefined
  /** Given: it does not follow the guest. */
  readonly #hasOutputInterval: boolean
  #told: Pacing
  /** Greatest intensity since the last capture. */
  #peak = 0
  #hasBrakes = true
  /** The guest stands still because of us, outside of captures. */
  #isStanding = false
  #standsUntil: MonotonicMs = -Infinity
  #ranSince: MonotonicMs
  /** How long the last checkpoint paused the guest. */
  #pauseMs = 0
  /** People were told that backups do not keep up. */
  #isBehind = false
  /** Before the guest is moved. */
  #convergence: Convergence | undefined

  constructor(deps: GuestPacingDeps, config: VmConfig) {
    this.#deps = deps
    this.#hasOutputInterval = config.outputIntervalMs !== undefined
    const busy = this.#hasOutputInterval ? {} : { outputPausesMin: BUSY_PAUSES }
    this.#pacer = createPacer({ ...config, ...busy })
    this.#compression = config.compression
    this.#quiet = config.intervalMs === undefined ? new Quiet() : undefined
    this.#told = this.#pacer.pacing
    this.#ranSince = deps.clock.now()
  }

  get pacing(): Pacing {
    return this.#pacer.pacing
  }

  /** @param isAwaited - by a backup that joins, for a move, or to compare memory */
  nextEpochAt(isAwaited: boolean): MonotonicMs {
    const { isWaiting, isHeld } = this.#deps.commit
    const at = this.#pacer.checkpointAt(isWaiting)
    const isUrgent = isAwaited || isWaiting || !isHeld || this.#isBehind
    return isUrgent ? at : Math.max(at, this.#quiet?.until ?? at)
  }

  /** The next epoch is due sooner than that if the guest has nothing to do: it loses nothing. */
  get isDueWhenIdle(): boolean {
    return !this.#hasOutputInterval && this.#deps.commit.isAwaited
  }

  /** Slows the guest down more and more, to move it. @returns when that has taken too long */
  converge(): MonotonicMs {
    const { profile } = this.pacing
    this.#convergence = new Convergence(this.#deps.clock.now(), CONVERGE_MS[profile])
    return this.#convergence.endsAt
  }

  /** It stays. */
  relax(): void {
    this.#convergence = undefined
  }

  /** If the guest is to be moved: it can stand still for what is left to send. */
  get isConverged(): boolean {
    return this.#convergence?.isReached ?? true
  }

  /** The guest is captured. @returns whether it goes on at once */
  captured(startedAt: MonotonicMs): boolean {
    const ranMs = startedAt - this.#ranSince
    const share = this.#hasBrakes ? 0 : this.#peak
    this.#peak = this.pacing.intensity
    if (share > 0) this.#standsUntil = this.#ranSince + ranMs / (1 - share)
    this.#isStanding = this.#mustStand()
    return !this.#isStanding
  }

  /** After an epoch the guest goes on, unless it was told to stand. */
  resumed(startedAt: MonotonicMs, pauseMs: number): void {
    this.#ranSince = this.#deps.clock.now()
    this.#pauseMs = pauseMs
    this.#pacer.step({ type: 'checkpoint', startedAt, pauseMs }, this.#ranSince)
  }

  /** An epoch was taken, and is about to be encoded. */
  taken(startedAt: MonotonicMs, primary: RamPrimary): void {
    const now = this.#deps.clock.now()
    this.#quiet?.taken(startedAt, primary.stats().waitingPages)
    const trips = primary
      .backups()
      .flatMap(({ phase, roundTripMs }) => (phase === 'in-sync' ? (roundTripMs ?? []) : []))
    if (trips.length === 0) return
    // Output waits for the one that is farthest away.
    const { profile } = this.#pacer.step({ type: 'round-trip', ms: Math.max(...trips) }, now)
    const compression = this.#quiet?.isWorthPacking
      ? 'zstd'
      : COMPRESSIONS[LATENCY_PROFILES[profile].compression]
    if (this.#compression === undefined) primary.setCompression(compression)
  }

  /** Watches how much waits, while an epoch is on its way: until `signal` aborts. */
  async watch(primary: RamPrimary, signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps
    // Where a scan reads all memory, it takes about as long as the last pause.
    const scanMs = comparesContent(primary.tracker.tier) ? this.#pauseMs : 0
    let lookMs = Math.max(POLL_INTERVAL_MS, scanMs / LOOKS_PART_MAX)
    for (;;) {
      const standsMs = this.#isStanding ? this.#standsUntil - clock.now() : Infinity
      await sleep(clock, standsMs > 0 ? Math.min(lookMs, standsMs) : lookMs, signal)
      if (signal.aborted) return
      const lookedAt = clock.now()
      await primary.stage()
      lookMs = Math.max(POLL_INTERVAL_MS, (clock.now() - lookedAt) / LOOKS_PART_MAX)
      await this.#follow(primary)
    }
  }

  /** The epoch has arrived, or nobody needs one. @param pages - that it brought */
  async arrived(primary: RamPrimary, pages = 0): Promise<void> {
    this.#convergence?.arrived((pages * PAGE_BYTES) / this.#pacer.bufferBytes)
    this.#standsUntil = -Infinity
    await this.#follow(primary)
    if (!this.#isBehind || this.#peak > 0) return
    this.#isBehind = false
    for (const state of Object.keys(LINES)) this.#deps.lines.over(`pacing ${state}`)
    this.#deps.lines.say('the backups keep up with the guest again')
  }

  /** Somebody else continued the guest. */
  continuedByOther(): void {
    this.#isStanding = false
  }

  #mustStand(): boolean {
    return this.pacing.state === 'paused' || this.#deps.clock.now() < this.#standsUntil
  }

  async #follow(primary: RamPrimary): Promise<void> {
    const { clock, brakes, commit } = this.#deps
    // A backup that joins is filled while the guest runs as it likes.
    const isAhead = primary.backups().some(({ phase }) => phase === 'in-sync')
    const bytes = isAhead ? primary.stats().waitingPages * PAGE_BYTES : 0
    const { intensity: needed, state } = this.#pacer.step({ type: 'backlog', bytes }, clock.now())
    const intensity = Math.max(needed, this.#convergence?.intensityAt(clock.now()) ?? 0)
    this.#peak = Math.max(this.#peak, intensity)
    this.#hasBrakes = brakes.map((brake) => brake.throttle(intensity)).every((works) => works)
    commit.isBestEffort = state === 'best-effort'
    this.#tell()
    if (this.#mustStand() === this.#isStanding) return
    if (this.#isStanding) {
      this.#isStanding = false
      this.#ranSince = clock.now()
      await this.#deps.continue()
    } else {
      this.#isStanding = await this.#deps.pause()
    }
  }

  #tell(): void {
    const { pacing } = this
    const { state, intensity, profile } = pacing
    if (state !== 'normal' || intensity > 0) {
      this.#isBehind = true
      const text = `the backups do not keep up with the guest: ${LINES[state]}`
      this.#deps.lines.say(text, `pacing ${state}`)
    }
    const told = this.#told
    const isSame =
      state === told.state &&
      profile === told.profile &&
      intensity > 0 === told.intensity > 0 &&
      Math.abs(intensity - told.intensity) < INTENSITY_STEP
    if (isSame) return
    this.#told = pacing
    this.#deps.emit('pacing', pacing)
  }
}
