/**
 * The decisions of an active host about hung disks and stalled standbys, without I/O.
 *
 * A standby that keeps the guest waiting without progress is dropped, and is excluded until it has
 * passed checks for a while. A host whose own disk hangs hands the guest to a standby that passes
 * one. A standby passes a check if its process and a test flush of its disk are prompt.
 *
 * Waits are counted in ticks, so that the time in which this host itself is stalled does not count.
 * No decision affects safety: a drop is the loss of a channel, and a handover is a crash.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'

/** The interval of ticks while anything is waited for. */
export const TICK_MS = 250
/** How long a standby may keep the guest waiting without progress. */
export const STANDBY_WAIT_MS_MAX = 5_000
/** How long a request to the own disk may wait. A disk that spins up needs less. */
export const DISK_WAIT_MS_MAX = 10_000
/** The longest time for a prompt check. A disk that takes 300 ms for each sync needs half of it. */
const PROMPT_MS_MAX = 2_000
/** How long a standby must pass all checks. Each earlier drop within an hour doubles that. */
export const PROBATION_MS = 10_000
const PROBATION_MS_MAX = 640_000
const DROPS_KEPT_MS = 3_600_000
/** The least time between the starts of two checks of one standby. */
const CHECK_MS = 1_000
/** How long a node that may no longer be a standby stays excluded, since it may soon be again. */
const FORMER_PEER_MS = 60_000

/** What the shell observes at the moment of a step. */
export interface StallFacts {
  readonly now: MonotonicMs
  readonly isLeaseInTime: boolean
  /** The nodes that may be standbys. */
  readonly peers: readonly NodeId[]
  /** The standbys that the guest waits for, each with a number that changes with its progress. */
  readonly owing: ReadonlyMap<NodeId, number>
  /** The connected standbys that may take over, whatever becomes of the updates of the record. */
  readonly successors: readonly NodeId[]
  /** Since when a request to the own disk has waited without progress, if one waits. */
  readonly diskWaitsSince: MonotonicMs | undefined
}

/** A standby of an earlier release knows no checks, which makes the result `unsupported`. */
export type CheckResult = 'passed' | 'failed' | 'unsupported'

export type StallInput =
  | { readonly type: 'tick' }
  /** A channel has ended after a long silence, although the standby's kernel answered. */
  | { readonly type: 'timed-out'; readonly peer: NodeId }
  /** The answer to `check`. */
  | { readonly type: 'checked'; readonly peer: NodeId; readonly result: CheckResult }

export type StallEffect =
  /** Have the standby finish its disk's work and make a test flush. Answer with `checked`. */
  | { readonly type: 'check'; readonly peer: NodeId }
  /** End the channel to the standby, and open none until `readmit`. */
  | { readonly type: 'drop'; readonly peer: NodeId; readonly probationMs: number }
  | { readonly type: 'readmit'; readonly peer: NodeId }
  /** The own disk has begun or ceased to count as hung. */
  | { readonly type: 'disk'; readonly isHung: boolean }
  /** End the guest here without touching the disk, so that a standby takes over. */
  | { readonly type: 'hand-over' }

export interface StallConfig {
  /** True if output waits while no standby is in sync. */
  readonly mustHold: boolean
  /** True if output does not wait for the standbys, so that a takeover would lose some. */
  readonly isBestEffort: boolean
}

/** How long this host has seen a measure of progress stay the same. */
interface Wait {
  readonly progress: number
  readonly ms: number
}

interface Exclusion {
  readonly probationMs: number
  /** The start of the checks that have passed without a gap, and the end of the last. */
  passed: { readonly since: MonotonicMs; readonly until: MonotonicMs } | undefined
  wasPeerAt: MonotonicMs
}

export class StallCore {
  readonly #config: StallConfig
  #tickedAt: MonotonicMs = -Infinity
  #owed = new Map<NodeId, Wait>()
  #disk: Wait | undefined
  readonly #excluded = new Map<NodeId, Exclusion>()
  #drops: readonly { readonly peer: NodeId; readonly at: MonotonicMs }[] = []
  /** The latest check of each standby. */
  readonly #checks = new Map<NodeId, { readonly startedAt: MonotonicMs; isPending: boolean }>()

  constructor(config: StallConfig) {
    this.#config = config
  }

  /** True if the core needs a further tick, even if nothing waits any more. */
  get isWatching(): boolean {
    return this.#owed.size > 0 || this.#disk !== undefined || this.#excluded.size > 0
  }

  isExcluded(peer: NodeId): boolean {
    return this.#excluded.has(peer)
  }

  /** Returns the effects of an input, which must be performed in order. */
  step(input: StallInput, facts: StallFacts): StallEffect[] {
    if (input.type === 'checked') return this.#checked(input.peer, input.result, facts)
    if (input.type === 'timed-out') {
      return this.isExcluded(input.peer) ? [] : [this.#exclude(input.peer, facts.now)]
    }
    const wasHung = this.#isDiskHung
    this.#count(facts)
    const isHung = this.#isDiskHung
    return [
      ...(isHung === wasHung ? [] : [{ type: 'disk', isHung } as const]),
      ...this.#readmit(facts),
      ...this.#drop(facts),
      ...this.#check(facts),
    ]
  }

  get #diskWaitMs(): number {
    return this.#disk?.ms ?? 0
  }

  get #isDiskHung(): boolean {
    return this.#diskWaitMs >= DISK_WAIT_MS_MAX
  }

  #count({ now, owing, diskWaitsSince }: StallFacts): void {
    const awakeMs = Math.min(now - this.#tickedAt, TICK_MS)
    this.#tickedAt = now
    const extend = (wait: Wait | undefined, progress: number): Wait => ({
      progress,
      ms: wait?.progress === progress ? wait.ms + awakeMs : 0,
    })
    this.#disk = diskWaitsSince === undefined ? undefined : extend(this.#disk, diskWaitsSince)
    // Output and the update of the record wait for the own disk, so a drop would release nothing.
    const before = this.#diskWaitMs > PROMPT_MS_MAX ? undefined : this.#owed
    this.#owed = new Map([...owing].map(([id, count]) => [id, extend(before?.get(id), count)]))
  }

  #drop({ now, isLeaseInTime, owing, successors }: StallFacts): StallEffect[] {
    // Under a late lease the record cannot change, and under `hold` output needs another standby.
    const isOfUse = !this.#config.mustHold || successors.some((id) => !owing.has(id))
    if (!isLeaseInTime || !isOfUse) return []
    const stalled = [...this.#owed].filter(([, { ms }]) => ms >= STANDBY_WAIT_MS_MAX)
    return stalled.map(([peer]) => this.#exclude(peer, now))
  }

  #exclude(peer: NodeId, now: MonotonicMs): StallEffect {
    this.#drops = this.#drops.filter(({ at }) => at > now - DROPS_KEPT_MS)
    const earlier = this.#drops.filter((drop) => drop.peer === peer).length
    const probationMs = Math.min(PROBATION_MS * 2 ** earlier, PROBATION_MS_MAX)
    this.#drops = [...this.#drops, { peer, at: now }]
    this.#owed.delete(peer)
    this.#excluded.set(peer, { probationMs, passed: undefined, wasPeerAt: now })
    return { type: 'drop', peer, probationMs }
  }

  #readmit({ now, peers, successors }: StallFacts): StallEffect[] {
    // Under `hold` all clients wait for the first standby, so one check has to do.
    const isUrgent = this.#config.mustHold && successors.length === 0
    return [...this.#excluded].flatMap(([peer, exclusion]) => {
      if (peers.includes(peer)) exclusion.wasPeerAt = now
      const { passed, probationMs, wasPeerAt } = exclusion
      const isFit = passed !== undefined && (isUrgent || passed.until - passed.since >= probationMs)
      if (!isFit && now < wasPeerAt + FORMER_PEER_MS) return []
      this.#excluded.delete(peer)
      return [{ type: 'readmit', peer }]
    })
  }

  #check({ now, peers, successors }: StallFacts): StallEffect[] {
    const silent = [...this.#owed].filter(([, { ms }]) => ms >= PROMPT_MS_MAX).map(([id]) => id)
    const mayLeave = this.#isDiskHung && !this.#config.isBestEffort
    const excluded = peers.filter((id) => this.#excluded.has(id))
    return [...new Set([...silent, ...excluded, ...(mayLeave ? successors : [])])]
      .filter((peer) => {
        const last = this.#checks.get(peer)
        return last === undefined || (!last.isPending && now >= last.startedAt + CHECK_MS)
      })
      .map((peer) => {
        this.#checks.set(peer, { startedAt: now, isPending: true })
        return { type: 'check', peer }
      })
  }

  #checked(peer: NodeId, result: CheckResult, facts: StallFacts): StallEffect[] {
    const { now, isLeaseInTime, successors, diskWaitsSince } = facts
    const check = this.#checks.get(peer)
    if (check === undefined) return []
    check.isPending = false
    const isPrompt = result !== 'failed' && now - check.startedAt <= PROMPT_MS_MAX
    const exclusion = this.#excluded.get(peer)
    if (exclusion) {
      const since = exclusion.passed?.since ?? now
      exclusion.passed = isPrompt ? { since, until: now } : undefined
    }
    if (result !== 'passed') return []
    // It has no work left, so the guest waits for a slow link.
    this.#owed.delete(peer)
    const isStillHung = this.#isDiskHung && this.#disk?.progress === diskWaitsSince
    const mayLeave = isLeaseInTime && !this.#config.isBestEffort && successors.includes(peer)
    return isPrompt && isStillHung && mayLeave ? [{ type: 'hand-over' }] : []
  }
}
