/**
 * Finds the shortest round trip to each peer. A busy machine or link only ever adds to a sample, so
 * one short sample proves that a peer is near, and it takes many long ones to show that it is far.
 */
import { SAME_SITE_MS } from './group-sites.ts'

/** The samples on one connection after which a peer counts as far. */
export const FAR_SAMPLES = 15
/** The same for a peer that was near. It has seldom moved, and is often busy after a boot. */
export const MOVED_SAMPLES = 120
/** A result changes only to a value below this share of it, since each change is published. */
const BETTER = 0.8

interface Series {
  readonly count: number
  readonly leastMs: number
}

export class RoundTripMeter {
  readonly #series = new Map<string, Series>()
  readonly #results: Map<string, number>

  /** @param results - those of an earlier run, which hold until a peer is measured again */
  constructor(results: Iterable<readonly [string, number]> = []) {
    this.#results = new Map(results)
  }

  /** The round trips in whole milliseconds, at least 1. Those of absent peers stay. */
  get results(): ReadonlyMap<string, number> {
    return this.#results
  }

  /** Returns true once the samples on the present connection have given a result. */
  isMeasured(peer: string): boolean {
    const { count = 0, leastMs = Infinity } = this.#series.get(peer) ?? {}
    const wasNear = (this.#results.get(peer) ?? Infinity) < SAME_SITE_MS
    return count >= (wasNear ? MOVED_SAMPLES : FAR_SAMPLES) || leastMs < SAME_SITE_MS
  }

  add(peer: string, ms: number): void {
    const before = this.#series.get(peer)
    const leastMs = Math.min(ms, before?.leastMs ?? ms)
    this.#series.set(peer, { count: (before?.count ?? 0) + 1, leastMs })
    if (!this.isMeasured(peer)) return
    const [known, found] = [this.#results.get(peer), Math.max(1, Math.floor(leastMs))]
    const isNew =
      known === undefined ||
      known < SAME_SITE_MS !== found < SAME_SITE_MS ||
      Math.min(known, found) + 1 < BETTER * Math.max(known, found)
    if (isNew) this.#results.set(peer, found)
  }

  /** Begins a new series for each other peer, because a machine that was away may have moved. */
  keepSeries(connected: ReadonlySet<string>): void {
    for (const peer of this.#series.keys()) if (!connected.has(peer)) this.#series.delete(peer)
  }

  forget(peer: string): void {
    this.#results.delete(peer)
  }
}
