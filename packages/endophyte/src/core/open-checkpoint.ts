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
const CYCLE_PART = 0.4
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

/** What the decisions depend on. */
export interface BudgetFacts {
  readonly now: MonotonicMs
  readonly maxDelayMs: number
  /** Only while this is true are the guest's pages limited. */
  readonly limitsPages: boolean
  readonly hasClients: boolean
}

export class OpenCheckpoint {
  readonly #budget = new CheckpointBudget()
  #load = noLoad()
  #captured = noLoad()
  /** The bytes of the input since the pages were counted, each of which dirties memory. */
  #uncountedBytes = 0
  /** How long the guest has run in this checkpoint, as of the last change and of the last count. */
  #ranMs = 0
  #countedMs = 0
  #runsSince: MonotonicMs | undefined
  /** The bytes of memory that the guest has lately dirtied in a millisecond of running. */
  #dirtyRate = 0
  /** False while the pages cannot be counted, so that their growth is assumed. */
  #isCounted = true
  #countedAt: MonotonicMs = -Infinity

  constructor(now: MonotonicMs) {
    this.#runsSince = now
  }

  /** When the pages were last counted, or the guest resumed after the capture. */
  get countedAt(): MonotonicMs {
    return this.#countedAt
  }

  /** Returns the bytes of input that the checkpoint has room for. It may be negative. */
  room(kind: Exclude<LoadKind, 'pages'>, facts: BudgetFacts): number {
    const own = FULL_LEVEL * this.#limit(kind, facts) - this.#load[kind]
    if (!facts.limitsPages || kind === 'writes') return own
    return Math.min(own, FULL_LEVEL * this.#limit('pages', facts) - this.#knownBytes)
  }

  add(kind: Exclude<LoadKind, 'pages'>, bytes: number): void {
    this.#load[kind] += bytes
    if (kind !== 'writes') this.#uncountedBytes += bytes
  }

  /** True if the guest has dirtied so many pages that the checkpoint should be taken now. */
  isDue(facts: BudgetFacts): boolean {
    return facts.limitsPages && this.#load.pages >= FULL_LEVEL * this.#limit('pages', facts)
  }

  /** True if the vCPUs must wait for the capture. */
  mustPause(facts: BudgetFacts): boolean {
    const bytes = this.#isCounted ? this.#load.pages : this.#expectedBytes(facts.now)
    return facts.limitsPages && bytes >= this.#limit('pages', facts)
  }

  /** Returns when the pages should be counted next: when they may have reached their limit. */
  countAt(facts: BudgetFacts): MonotonicMs {
    if (!facts.limitsPages) return Infinity
    if (!this.#isCounted) return this.#countedAt + COUNT_MS_MIN
    if (this.#runsSince === undefined) return Infinity
    const ms = (this.#limit('pages', facts) - this.#load.pages) / Math.max(this.#dirtyRate, 1)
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
  captured(pagesBytes: number, pausedAt: MonotonicMs): void {
    const ranMs = this.#ranUntil(pausedAt)
    if (ranMs > 0) this.#dirtyRate = pagesBytes / ranMs
    this.#captured = { ...this.#load, pages: pagesBytes }
    this.#load = noLoad()
    this.#uncountedBytes = this.#ranMs = this.#countedMs = 0
    this.#runsSince = undefined
    this.#isCounted = true
  }

  /** Records that the standbys have the last captured checkpoint. */
  arrived(time: CheckpointTime, facts: BudgetFacts): void {
    this.#budget.arrived(this.#captured, time, cycleMsOf(facts), facts.now)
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
