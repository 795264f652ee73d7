/**
 * Counts what a guest adds to its next checkpoint, and decides what must wait for the one after it.
 * Disk requests and incoming frames wait first, and the vCPUs last.
 */
import type { MonotonicMs } from '@mycelium/interface'
import {
  CheckpointBudget,
  type CheckpointTime,
  type LoadKind,
  noLoad,
} from './checkpoint-budget.ts'

/**
 * The part of the target delay that one checkpoint may take. Output waits for the rest of the one
 * in flight and then for its own, and the remainder allows for mistakes.
 */
const CYCLE_PART = 0.3
/** Checkpoints may take this many times as long while the guest has no clients. */
const UNWATCHED_FACTOR = 4
/** The part of a limit at which input waits and the checkpoint is due. The vCPUs stop at 1. */
const FULL_LEVEL = 0.75
/**
 * The bounds of the time between two counts of the dirty pages. A shorter one costs a busy guest
 * more scans and faults. With a longer one, a sudden burst overshoots its limit further.
 */
const COUNT_MS_MIN = 2
const COUNT_MS_MAX = 25
/** The time between two counts if only a small buffer needs them. */
const BUFFER_COUNT_MS = 50

/**
 * A guest that had to be paused gets so little CPU time that it runs for this part of a cycle. It
 * then answers small requests sooner, and overshoots its limit by less.
 */
const RUNNING_PART = 0.6
/** Its share of CPU time doubles in this time, unless a checkpoint shows that it must not. */
const DOUBLING_MS = 250
const SHARE_MIN = 0.1
/** A fast guest overshoots by a varying amount, so room is kept for the largest recent one. */
const OVERSHOOT_DECAY = 0.9

/** What the decisions depend on. */
export interface BudgetFacts {
  readonly now: MonotonicMs
  readonly maxDelayMs: number
  /** Only while this is true are the guest's pages limited. */
  readonly limitsPages: boolean
  readonly hasClients: boolean
  /** If it is set, the checkpoint is due once it fills half of it, also without clients. */
  readonly bufferBytes?: number | undefined
}

export class OpenCheckpoint {
  readonly #budget = new CheckpointBudget()
  #load = noLoad()
  #captured = noLoad()
  /**
   * What has come although there was no room, in this checkpoint and in the last. A pause takes
   * time, and completes all queued disk requests. So room is kept for as much again.
   */
  #forced = noLoad()
  #kept = noLoad()
  /** The bytes of the input since the pages were counted, each of which dirties memory. */
  #uncountedBytes = 0
  /** How long the guest has run in this checkpoint, as of the last change and of the last count. */
  #ranMs = 0
  #countedMs = 0
  #runsSince: MonotonicMs | undefined
  /** The bytes of memory that the guest has lately dirtied in a millisecond of running. */
  #dirtyRate = 0
  /** The share of CPU time that the guest last got, and when that was. */
  #share = { part: 1, at: -Infinity }
  #isCounted = true
  #countedAt: MonotonicMs = -Infinity

  constructor(now: MonotonicMs) {
    this.#runsSince = now
  }

  /** False while the pages cannot be counted, so that their growth is assumed. */
  get isCounted(): boolean {
    return this.#isCounted
  }

  /** When the pages were last counted, or the guest resumed after the capture. */
  get countedAt(): MonotonicMs {
    return this.#countedAt
  }

  /** Returns the bytes of input that the checkpoint has room for. It may be negative. */
  room(kind: Exclude<LoadKind, 'pages'>, facts: BudgetFacts): number {
    const own = FULL_LEVEL * this.#limit(kind, facts) - this.#load[kind] - this.#kept[kind]
    if (!facts.limitsPages || kind === 'writes') return own
    return Math.min(own, FULL_LEVEL * this.#limit('pages', facts) - this.#knownBytes)
  }

  add(kind: Exclude<LoadKind, 'pages'>, bytes: number, isForced = false): void {
    if (isForced) this.#forced[kind] += bytes
    this.#load[kind] += bytes
    if (kind !== 'writes') this.#uncountedBytes += bytes
  }

  /** True if the guest has dirtied so many pages that the checkpoint should be taken now. */
  isDue(facts: BudgetFacts): boolean {
    if (this.#load.pages >= (facts.bufferBytes ?? Infinity) / 2) return true
    const bytes = Math.min(FULL_LEVEL * this.#limit('pages', facts), this.#pauseBytes(facts))
    return facts.limitsPages && this.#load.pages >= bytes
  }

  /** True if the vCPUs must wait for the capture. */
  mustPause(facts: BudgetFacts): boolean {
    const bytes = this.#isCounted ? this.#load.pages : this.#expectedBytes(facts.now)
    return facts.limitsPages && bytes >= this.#pauseBytes(facts)
  }

  /** Returns the share of time in which the vCPUs should not run, apart from their pauses. */
  intensity({ limitsPages, now }: BudgetFacts): number {
    const { part, at } = this.#share
    // It changes rarely, because the kernel grants a new quota each time that it is set.
    const doublings = Math.floor((now - at) / DOUBLING_MS)
    return limitsPages ? Math.max(0, 1 - part * 2 ** doublings) : 0
  }

  /** Returns when the pages should be counted next: when they may have reached their limit. */
  countAt(facts: BudgetFacts): MonotonicMs {
    if (!facts.limitsPages) {
      return facts.bufferBytes === undefined ? Infinity : this.#countedAt + BUFFER_COUNT_MS
    }
    if (!this.#isCounted) return this.#countedAt + COUNT_MS_MIN
    if (this.#runsSince === undefined) return Infinity
    const ms = (this.#pauseBytes(facts) - this.#load.pages) / Math.max(this.#dirtyRate, 1)
    return this.#countedAt + Math.min(Math.max(ms, COUNT_MS_MIN), COUNT_MS_MAX)
  }

  /** @param bytes - of its dirty pages, or undefined if they cannot be counted at the moment */
  counted(bytes: number | undefined, now: MonotonicMs): void {
    this.#countedAt = now
    this.#isCounted = bytes !== undefined
    if (bytes === undefined) return
    const ranMs = this.#ranUntil(now)
    if (ranMs - this.#countedMs >= COUNT_MS_MIN / 2) {
      this.#dirtyRate = (bytes - this.#load.pages) / (ranMs - this.#countedMs)
    }
    this.#load.pages = bytes
    this.#countedMs = ranMs
    this.#uncountedBytes = 0
  }

  /** Records that the guest was idle when its pages should have been counted. */
  skipped(now: MonotonicMs): void {
    this.#countedAt = now
    this.#dirtyRate = 0
    this.#isCounted = true
  }

  /** Records that the guest was paused or resumed. */
  running(isOn: boolean, now: MonotonicMs): void {
    this.#ranMs = this.#ranUntil(now)
    this.#runsSince = isOn ? now : undefined
    if (isOn && this.#ranMs === 0) this.#countedAt = now
  }

  /** Begins the next checkpoint. The guest is paused until {@link running}. */
  captured(pagesBytes: number, pausedAt: MonotonicMs, facts: BudgetFacts | undefined): void {
    const ranMs = this.#ranUntil(pausedAt)
    if (facts?.limitsPages) this.#restrain(pagesBytes, ranMs, facts)
    if (ranMs > 0) this.#dirtyRate = pagesBytes / ranMs
    this.#captured = { ...this.#load, pages: pagesBytes }
    const pages = Math.max(this.#forced.pages, OVERSHOOT_DECAY * this.#kept.pages)
    this.#kept = { ...this.#forced, pages }
    this.#forced = noLoad()
    this.#load = noLoad()
    this.#uncountedBytes = this.#ranMs = this.#countedMs = 0
    this.#runsSince = undefined
    this.#isCounted = true
  }

  /** Records that the standbys have the last captured checkpoint. */
  arrived(time: CheckpointTime, facts: BudgetFacts): void {
    this.#budget.arrived(this.#captured, time, cycleMsOf(facts), facts.now)
  }

  /** Adapts the CPU time of a guest that has reached its limit, or that is still slowed down. */
  #restrain(pagesBytes: number, ranMs: number, facts: BudgetFacts): void {
    const wasPaused = this.#runsSince === undefined
    const share = 1 - this.intensity(facts)
    if (wasPaused) this.#forced.pages = Math.max(0, pagesBytes - this.#pauseBytes(facts))
    if (!wasPaused && share === 1) return
    const fullMs = (share * ranMs * this.#limit('pages', facts)) / Math.max(pagesBytes, 1)
    const shown = fullMs / (RUNNING_PART * cycleMsOf(facts))
    // A guest that has lacked CPU time for other reasons seems slower than it is.
    const grown = this.#share.part * 2 ** ((facts.now - this.#share.at) / DOUBLING_MS)
    this.#share = { part: Math.max(Math.min(shown, grown), SHARE_MIN), at: facts.now }
  }

  /** Returns the dirty bytes at which the vCPUs are paused. */
  #pauseBytes(facts: BudgetFacts): number {
    const limit = this.#limit('pages', facts)
    return Math.max(limit - this.#kept.pages, limit / 2)
  }

  get #knownBytes(): number {
    return this.#load.pages + this.#uncountedBytes
  }

  #expectedBytes(now: MonotonicMs): number {
    return this.#load.pages + this.#dirtyRate * (this.#ranUntil(now) - this.#countedMs)
  }

  #ranUntil(now: MonotonicMs): number {
    return this.#ranMs + Math.max(0, now - (this.#runsSince ?? now))
  }

  #limit(kind: LoadKind, facts: BudgetFacts): number {
    return this.#budget.limit(kind, cycleMsOf(facts), facts.now)
  }
}

/** Returns the time that one checkpoint may take. */
export function cycleMsOf({ maxDelayMs, hasClients }: BudgetFacts): number {
  return CYCLE_PART * maxDelayMs * (hasClients ? 1 : UNWATCHED_FACTOR)
}
