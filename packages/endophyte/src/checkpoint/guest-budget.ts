import type { Clock, MonotonicMs } from '@mycelium/interface'
import { LATENCY_PROFILES, type LatencyClass, PAGE_BYTES } from '@mycelium/ram'
import { MAX_DELAY_MS } from '../constants.ts'
import { ClientWatch } from '../core/network/client-watch.ts'
import { causeOf, type CheckpointCost, DelayMeter } from '../core/checkpoint/delay-meter.ts'
import { FrameQueue } from '../core/network/frame-queue.ts'
import { type BudgetFacts, cycleMsOf, OpenCheckpoint } from '../core/checkpoint/open-checkpoint.ts'
import type { DiskBudget } from '../disk/served-disk.ts'
import type { ReplicationDelay, VmConfig } from '../host-types.ts'

/** The link counts as the limit for this long after a checkpoint has spent much time on it. */
const LINK_LIMITED_MS = 1_000
/** Delayed frames are delivered in batches, because a full card drops a batch as a whole. */
const JOINED_FRAMES = 64

export interface GuestBudgetDeps {
  readonly clock: Clock
  deliver(frames: Uint8Array): void
  /** Called when a checkpoint may be due sooner. */
  wake(): void
}

/**
 * Keeps a guest's checkpoints small enough for its target delay: it delays the guest's input, and
 * says when its vCPUs must wait. This is the I/O shell around {@link OpenCheckpoint}.
 */
export class GuestBudget implements DiskBudget {
  /** See {@link VmConfig.maxDelayMs}. */
  maxDelayMs: number | undefined
  /** See {@link BudgetFacts.bufferBytes}. */
  bufferBytes: number | undefined
  readonly #deps: GuestBudgetDeps
  readonly #config: VmConfig
  readonly #open: OpenCheckpoint
  readonly #clients: ClientWatch
  readonly #frames = new FrameQueue()
  readonly #meter = new DelayMeter()
  /** The latency class of the standbys that output waits for. Undefined if there are none. */
  #profile: LatencyClass | undefined
  #isLeaving = false
  #isDiskWaiting = false
  #isSlowed = false
  #linkLimitedUntil: MonotonicMs = -Infinity

  constructor(deps: GuestBudgetDeps, config: VmConfig) {
    this.#deps = deps
    this.#config = config
    this.maxDelayMs = config.maxDelayMs
    this.#open = new OpenCheckpoint(deps.clock.now())
    this.#clients = new ClientWatch(config)
  }

  /** Sets the latency class of the standbys that output waits for, or undefined for none. */
  set profile(profile: LatencyClass | undefined) {
    this.#profile = profile
    if (profile !== undefined) return
    this.#meter.opened()
    this.#release(Infinity)
  }

  /** While this is on, no frames wait here, because they would stay behind when the guest moves. */
  set isLeaving(isOn: boolean) {
    this.#isLeaving = isOn
    if (isOn) this.#release(Infinity)
  }

  get delay(): ReplicationDelay | undefined {
    if (this.#profile === undefined) return undefined
    const maxDelayMs = this.maxDelayMs ?? MAX_DELAY_MS[this.#profile]
    return { ...this.#meter.read(this.#deps.clock.now()), maxDelayMs }
  }

  /** True if the checkpoint is full, or input waits for the next one. */
  get isDue(): boolean {
    const facts = this.#facts
    return facts !== undefined && (this.#isInputWaiting || this.#open.isDue(facts))
  }

  /** True if a count has shown that the vCPUs must wait for the capture. */
  get isFull(): boolean {
    return this.#open.isCounted && this.mustPause
  }

  get mustPause(): boolean {
    const facts = this.#facts
    return facts !== undefined && this.#open.mustPause(facts)
  }

  /** The share of time in which the vCPUs should not run, apart from their pauses. */
  get intensity(): number {
    const facts = this.#facts
    const { max = 1 } = this.#config.throttle ?? {}
    return facts === undefined ? 0 : Math.min(this.#open.intensity(facts), max)
  }

  /** When the dirty pages should be counted next. */
  get countAt(): MonotonicMs {
    const facts = this.#facts
    return facts === undefined ? Infinity : this.#open.countAt(facts)
  }

  get countedAt(): MonotonicMs {
    return this.#open.countedAt
  }

  /** True if compression would shorten the checkpoints. */
  get isLinkLimited(): boolean {
    return this.#deps.clock.now() < this.#linkLimitedUntil
  }

  /** Passes incoming frames to the guest, now or with a later checkpoint. */
  receive(frames: Uint8Array, isTransferring: boolean): void {
    const now = this.#deps.clock.now()
    const hadClients = this.#clients.hasClients(now)
    this.#clients.received(frames, isTransferring, now)
    const wasEmpty = this.#frames.isEmpty
    for (const run of this.#frames.push(frames, this.#frameRoom)) this.#deliver(run)
    if (wasEmpty === this.#frames.isEmpty && hadClients === this.#clients.hasClients(now)) return
    this.#noteHeld()
    this.#deps.wake()
  }

  /** Reports frames from the guest. Their wait counts only while the guest has clients. */
  sent(): void {
    const now = this.#deps.clock.now()
    if (this.#profile !== undefined && this.#clients.hasClients(now)) this.#meter.sent(now)
  }

  hasRoom(kind: 'reads' | 'writes'): boolean {
    const facts = this.#facts
    if (facts === undefined || this.#open.room(kind, facts) > 0) return true
    this.#isDiskWaiting = true
    this.#noteHeld()
    return false
  }

  add(kind: 'reads' | 'writes', bytes: number): void {
    this.#open.add(kind, bytes, this.#isDiskWaiting)
  }

  /** @param pages - the result of `RamPrimary.countDirty`, or `idle` if no count was needed */
  counted(pages: number | undefined | 'idle'): void {
    const now = this.#deps.clock.now()
    if (pages === 'idle') this.#open.skipped(now)
    else this.#open.counted(pages === undefined ? undefined : pages * PAGE_BYTES, now)
  }

  /** Reports whether the vCPUs run, and whether they are throttled, outside a capture. */
  running(isOn: boolean, isThrottled: boolean): void {
    this.#open.running(isOn, this.#deps.clock.now())
    this.#isSlowed = !isOn || isThrottled
    this.#noteHeld()
  }

  /** Reports the capture of a checkpoint, for which the guest was paused at `pausedAt`. */
  captured(pages: number, pausedAt: MonotonicMs): void {
    this.#open.captured(pages * PAGE_BYTES, pausedAt, this.#facts)
    this.#meter.captured()
    this.#isDiskWaiting = false
    this.#release(this.#frameRoom)
  }

  arrived(cost: CheckpointCost): void {
    const now = this.#deps.clock.now()
    this.#meter.arrived(cost, now)
    const facts = this.#facts
    if (facts === undefined) return
    this.#open.arrived(cost, facts)
    const isLong = cost.lagMs >= cycleMsOf({ ...facts, hasClients: true }) / 2
    if (isLong) this.#linkLimitedUntil = causeOf(cost) === 'link' ? now + LINK_LIMITED_MS : now
  }

  /** Undefined while no budget applies. */
  get #facts(): BudgetFacts | undefined {
    const { maxDelayMs } = this
    const { outputCommit, emergencyPause } = this.#config
    if (this.#profile === undefined) return undefined
    // These settings say that the guest's speed matters more than the delay.
    if (maxDelayMs === undefined && outputCommit === 'best-effort') return undefined
    const mayPause = emergencyPause ?? LATENCY_PROFILES[this.#profile].emergencyPause
    const now = this.#deps.clock.now()
    const hasClients = this.#clients.hasClients(now)
    return {
      now,
      maxDelayMs: maxDelayMs ?? MAX_DELAY_MS[this.#profile],
      hasClients,
      bufferBytes: this.bufferBytes,
      limitsPages: hasClients && (mayPause || maxDelayMs !== undefined),
    }
  }

  get #frameRoom(): number {
    const facts = this.#facts
    return facts === undefined || this.#isLeaving ? Infinity : this.#open.room('frames', facts)
  }

  get #isInputWaiting(): boolean {
    return this.#isDiskWaiting || !this.#frames.isEmpty
  }

  #release(roomBytes: number): void {
    const frames = this.#frames.release(roomBytes)
    for (let at = 0; at < frames.length; at += JOINED_FRAMES) {
      this.#deliver(Buffer.concat(frames.slice(at, at + JOINED_FRAMES)))
    }
    this.#noteHeld()
  }

  #deliver(frames: Uint8Array): void {
    this.#open.add('frames', frames.length)
    this.#deps.deliver(frames)
  }

  #noteHeld(): void {
    const isHeld = this.#profile !== undefined && (this.#isSlowed || this.#isInputWaiting)
    this.#meter.held(isHeld, this.#deps.clock.now())
  }
}
