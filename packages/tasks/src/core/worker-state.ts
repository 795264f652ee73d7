import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { MODULE_CACHE_BYTES_MAX, MODULE_CACHE_ENTRIES_MAX } from '../constants.ts'
import type { Assignment, TaskDemand, WorkerOffer, WorkerRank } from './dispatch-types.ts'
import { ModuleCache } from './module-cache.ts'

/** The weight of a new sample in a moving average, as for round-trip times in RFC 6298. */
const SAMPLE_WEIGHT = 1 / 8
/** Bounds on the pace, so that an outlier neither excludes a worker nor attracts every task. */
const PACE_MIN = 1 / 16
const PACE_MAX = 16
/** The round-trip time assumed before the first sample. Most networks are faster. */
const RTT_MS_DEFAULT = 100

/** Returns the next value of an exponential moving average. */
export function smoothed(before: number, sample: number): number {
  return before + SAMPLE_WEIGHT * (sample - before)
}

/** What a dispatcher knows of a worker. */
export class WorkerState {
  readonly id: number
  readonly node: NodeId
  readonly assignments: Map<number, Assignment> = new Map()
  /** A mirror of the worker's module cache. */
  readonly moduleCache: ModuleCache<true> = new ModuleCache({
    bytesMax: MODULE_CACHE_BYTES_MAX,
    modulesMax: MODULE_CACHE_ENTRIES_MAX,
  })
  offer: WorkerOffer | undefined
  rank: WorkerRank = 'trusted'
  othersCount = 0
  heardAt: MonotonicMs
  ping: { readonly nonce: number; readonly sentAt: MonotonicMs } | undefined
  pingAt: MonotonicMs
  /** The worker's smoothed run time relative to other workers. 1 is average. */
  pace = 1
  #rttMs: number | undefined

  constructor(id: number, node: NodeId, now: MonotonicMs) {
    this.id = id
    this.node = node
    this.heardAt = now
    this.pingAt = now
  }

  get rttMs(): number {
    return this.#rttMs ?? RTT_MS_DEFAULT
  }

  get freeSlots(): number {
    return (this.offer?.slots ?? 0) - this.assignments.size
  }

  pong(nonce: number, { now, pingMs }: { now: MonotonicMs; pingMs: number }): void {
    if (this.ping?.nonce !== nonce) return
    const sample = now - this.ping.sentAt
    this.#rttMs = this.#rttMs === undefined ? sample : smoothed(this.#rttMs, sample)
    this.ping = undefined
    this.pingAt = now + pingMs
  }

  /** Updates the pace. `ratio` is a run time divided by the module's average run time. */
  samplePace(ratio: number): void {
    this.pace = Math.min(PACE_MAX, Math.max(PACE_MIN, smoothed(this.pace, ratio)))
  }

  /**
   * Returns true if the worker is allowed and able to run the task, whether or not a slot is free.
   */
  suits(demand: TaskDemand): boolean {
    const { offer } = this
    return (
      offer !== undefined &&
      this.rank !== 'barred' &&
      demand.memoryPagesMax <= offer.memoryPagesMax &&
      demand.inputBytes <= offer.inputBytesMax &&
      demand.timeoutMs <= offer.timeoutMsMax &&
      !demand.without.includes(this.node) &&
      demand.requires.every(({ name, version }) =>
        offer.capabilities.some((has) => has.name === name && has.version >= version),
      )
    )
  }
}
