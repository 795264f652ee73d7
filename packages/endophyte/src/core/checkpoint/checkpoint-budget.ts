/**
 * Learns how much one checkpoint may hold, so that the standbys take it in a given time. It has no
 * model of the link, the CPUs or the disks: a rate counts only once a checkpoint has shown it, and
 * is forgotten again, like TCP's congestion window. ADR 130 has the reasons.
 */
import type { MonotonicMs } from '@mycelium/interface'

const KIBIBYTE = 1_024
const MEBIBYTE = 2 ** 20

/** What fills a checkpoint: dirty pages, the guest's disk requests, and its incoming frames. */
export type LoadKind = 'pages' | 'reads' | 'writes' | 'frames'
/** The bytes of each kind in one checkpoint. */
export type Load = Record<LoadKind, number>

interface Rule {
  /** The bytes per millisecond that are assumed without a measurement. */
  readonly restRate: number
  /** The lowest limit. Below it, the fixed cost of a checkpoint would be most of its time. */
  readonly bytesMin: number
  /** How much more than its own size a quick checkpoint allows the next one. */
  readonly growthMax: number
}

/** Writes grow slowly, because a standby's disk seems fast until its buffer is full. */
const RULES: Readonly<Record<LoadKind, Rule>> = {
  pages: { restRate: 32 * KIBIBYTE, bytesMin: MEBIBYTE, growthMax: 4 },
  reads: { restRate: 20 * KIBIBYTE, bytesMin: 256 * KIBIBYTE, growthMax: 4 },
  writes: { restRate: 10 * KIBIBYTE, bytesMin: 256 * KIBIBYTE, growthMax: 2 },
  frames: { restRate: 10 * KIBIBYTE, bytesMin: 128 * KIBIBYTE, growthMax: 4 },
}
const KINDS = Object.keys(RULES) as readonly LoadKind[]

/**
 * A rate returns halfway to its rest in this time. With a longer one, a burst starts at full speed
 * more often. With a shorter one, a costly load less often inherits the rate of a cheap one.
 */
const HALF_LIFE_MS = 1_000
/** A kind that has used less than this part of its limit did not make its checkpoint slow. */
const BLAMED_PART_MIN = 1 / 4

/** The time of a checkpoint, from its capture until the standbys had it. */
export interface CheckpointTime {
  readonly lagMs: number
  /** The part of it in which a standby waited for its disk. */
  readonly diskMs: number
}

export function noLoad(): Load {
  return { pages: 0, reads: 0, writes: 0, frames: 0 }
}

export class CheckpointBudget {
  /** The bytes per millisecond of each kind, as of `#learnedAt`. */
  readonly #rates = noLoad()
  #learnedAt: MonotonicMs = -Infinity

  /** Returns the bytes of one kind that the standbys can take in `cycleMs`. */
  limit(kind: LoadKind, cycleMs: number, now: MonotonicMs): number {
    return Math.max(RULES[kind].bytesMin, this.#rate(kind, now) * cycleMs)
  }

  /** Learns from a checkpoint that should have taken `cycleMs` at most. */
  arrived(load: Load, { lagMs, diskMs }: CheckpointTime, cycleMs: number, now: MonotonicMs): void {
    for (const kind of KINDS) {
      // Fewer pages or frames would not make the disk faster.
      const ms = kind === 'reads' || kind === 'writes' ? lagMs : lagMs - diskMs
      const shown = load[kind] / Math.max(ms, cycleMs / RULES[kind].growthMax)
      const rate = this.#rate(kind, now)
      const isBlamed = load[kind] >= BLAMED_PART_MIN * rate * cycleMs
      if (ms <= cycleMs) this.#rates[kind] = Math.max(rate, shown)
      else this.#rates[kind] = isBlamed ? shown : rate
    }
    this.#learnedAt = now
  }

  #rate(kind: LoadKind, now: MonotonicMs): number {
    const { restRate } = RULES[kind]
    return restRate + (this.#rates[kind] - restRate) * 2 ** ((this.#learnedAt - now) / HALF_LIFE_MS)
  }
}
