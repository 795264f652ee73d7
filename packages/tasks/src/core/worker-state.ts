import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { SHELF_BYTES_MAX, SHELF_MODULES_MAX } from '../constants.ts'
import type { Assignment, TaskDemand, WorkerOffer, WorkerRank } from './dispatch-types.ts'
import { ModuleCache } from './module-cache.ts'

/** Weight of a new sample in smoothed times, as of the round-trip time in RFC 6298. */
const SAMPLE_WEIGHT = 1 / 8
/** Bounds on a pace: a strange sample must not exclude a worker, or make it everybody's choice. */
const PACE_MIN = 1 / 16
const PACE_MAX = 16
/** Before there is a sample: most networks are at least as near. */
const RTT_MS_DEFAULT = 100

/** The next value of a smoothed one. */
export function smoothed(before: number, sample: number): number {
  return before + SAMPLE_WEIGHT * (sample - before)
}

/** What a dispatcher knows of a worker. */
export class WorkerState {
  readonly id: number
  readonly node: NodeId
  readonly assignments: Map<number, Assignment> = new Map()
  /** What it still has of the modules that were sent to it. */
  readonly shelf: ModuleCache<true> = new ModuleCache({
    bytesMax: SHELF_BYTES_MAX,
    modulesMax: SHELF_MODULES_MAX,
  })
  offer: WorkerOffer | undefined
  rank: WorkerRank = 'trusted'
  othersCount = 0
  heardAt: MonotonicMs
  ping: { readonly nonce: number; readonly sentAt: MonotonicMs } | undefined
  pingAt: MonotonicMs
  /** How much longer than others it takes for the same, smoothed: 1 is like all. */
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

  /** `ratio`: how long it took, against how long it takes on the average. */
  samplePace(ratio: number): void {
    this.pace = Math.min(PACE_MAX, Math.max(PACE_MIN, smoothed(this.pace, ratio)))
  }

  /** Whether it may and can compute the task, with a free place or without. */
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
