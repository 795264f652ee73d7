/**
 * Load balancing with a circuit breaker, without I/O. It chooses the instance for each stream from
 * the caller's data and the outcomes of earlier streams.
 *
 * An instance that fails several times in a row is ejected for a while, then probed with one
 * stream, and ejected for longer if that fails. An instance that refuses to serve is ejected at
 * once.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'

/** A node on which the service runs. */
export interface Instance {
  readonly node: NodeId
  /**
   * The relative weight for the `weighted` strategy, above 0.
   * @default 1
   */
  readonly weight?: number
  /**
   * The health that the caller reports. An unhealthy instance gets no new streams.
   * @default true
   */
  readonly isHealthy?: boolean
  /**
   * The round-trip time in milliseconds.
   * @default the measured time to open a stream
   */
  readonly rttMs?: number
  /**
   * The load for `least-load`, in any unit that all instances share.
   * @default 0
   */
  readonly load?: number
}

/**
 * The load balancing strategy: in turn, by weight, or by the lowest stream count, RTT or `load`.
 */
export type Strategy = 'round-robin' | 'weighted' | 'least-connections' | 'latency' | 'least-load'

export const STRATEGIES: readonly Strategy[] = [
  'round-robin',
  'weighted',
  'least-connections',
  'latency',
  'least-load',
]

/** The number of consecutive failures after which an instance is ejected. */
export const FAILURES_MAX = 3
/** The first ejection time, doubled after each failed probe. A shorter one probes more often. */
export const EJECTION_MS_FIRST = 500
/** The longest ejection time, which bounds how late a recovered instance is noticed. */
export const EJECTION_MS_MAX = 30_000
/** The weight of a new round-trip sample. About the last ten samples count. */
const ROUND_TRIP_GAIN = 0.2

/** Why a stream could not be opened or got no response. */
export interface InstanceFailure {
  readonly why: string
  /** True if the instance reported that it cannot serve. One such failure ejects it. */
  readonly isRefusal: boolean
}

/** What is known of an instance, for status and tests. */
export interface InstanceView {
  readonly node: NodeId
  /** True if the caller reports it healthy and it has not been ejected since its last success. */
  readonly isHealthy: boolean
  /** Why the last stream failed, if it did. */
  readonly failure: string | undefined
  /** True while its channel has no link. It is then chosen only if there is no other. */
  readonly isSuspended: boolean
  /** The number of this endpoint's open streams to it. */
  readonly activeCount: number
  readonly rttMs: number | undefined
}

interface Row {
  instance: Instance
  active: number
  failures: number
  failure: string | undefined
  /** When its ejection ends. */
  ejectedUntil: MonotonicMs
  ejectionMs: number
  /** True while one stream probes whether it works again. */
  isProbing: boolean
  openMs: number | undefined
  isSuspended: boolean
  /** The sequence number of the last choice that picked it. */
  lastTurn: number
  /** Its credit in smooth weighted round robin. */
  credit: number
}

export class InstanceTable {
  readonly #strategy: Strategy
  readonly #rows = new Map<NodeId, Row>()
  #turn = 0

  constructor(strategy: Strategy) {
    this.#strategy = strategy
  }

  /** Replaces the instances, and returns the nodes that were removed. */
  set(instances: readonly Instance[]): readonly NodeId[] {
    const now = new Set(instances.map(({ node }) => node))
    const gone = [...this.#rows.keys()].filter((node) => !now.has(node))
    for (const node of gone) this.#rows.delete(node)
    for (const instance of instances) {
      const row = this.#rows.get(instance.node)
      if (row === undefined) this.#rows.set(instance.node, newRow(instance))
      else row.instance = instance
    }
    return gone
  }

  /** Whether {@link choose} would find one. */
  hasUsable(now: MonotonicMs): boolean {
    return [...this.#rows.values()].some((row) => isUsable(row, now))
  }

  /** Whether {@link choose} would find one whose channel has a link. */
  hasLinked(now: MonotonicMs): boolean {
    return [...this.#rows.values()].some((row) => isUsable(row, now) && !row.isSuspended)
  }

  /**
   * Returns the instance for the next stream, and counts that stream until {@link finished}.
   *
   * @param excluded - the instances not to choose
   */
  choose(now: MonotonicMs, excluded: ReadonlySet<NodeId>): NodeId | undefined {
    const usable = [...this.#rows.values()].filter(
      (row) => isUsable(row, now) && !excluded.has(row.instance.node),
    )
    const linked = usable.filter((row) => !row.isSuspended)
    const rows = linked.length > 0 ? linked : usable
    const row = this.#strategy === 'weighted' ? byWeight(rows) : leastBy(rows, this.#cost)
    if (row === undefined) return undefined
    row.active++
    row.lastTurn = ++this.#turn
    // Only this stream probes the instance. Others stay away until it succeeds.
    if (row.failures >= FAILURES_MAX) {
      row.isProbing = true
      row.ejectedUntil = now + row.ejectionMs
    }
    return row.instance.node
  }

  /** Returns when the next ejection ends, or `undefined` if no instance is ejected. */
  nextProbeAt(now: MonotonicMs): MonotonicMs | undefined {
    const times = [...this.#rows.values()]
      .filter(({ instance, ejectedUntil }) => instance.isHealthy !== false && ejectedUntil > now)
      .map(({ ejectedUntil }) => ejectedUntil)
    return times.length === 0 ? undefined : Math.min(...times)
  }

  /** Records how long it took to open a stream. */
  opened(node: NodeId, openMs: number): void {
    const row = this.#rows.get(node)
    if (row === undefined) return
    row.openMs =
      row.openMs === undefined ? openMs : row.openMs + ROUND_TRIP_GAIN * (openMs - row.openMs)
  }

  /** Records a success, which clears all earlier failures. */
  succeeded(node: NodeId): void {
    const row = this.#rows.get(node)
    if (row === undefined) return
    row.failures = 0
    row.failure = undefined
    row.isProbing = false
    row.ejectedUntil = -Infinity
    row.ejectionMs = EJECTION_MS_FIRST
  }

  /** Records that a stream could not be opened or got no response. */
  failed(node: NodeId, now: MonotonicMs, { why, isRefusal }: InstanceFailure): void {
    const row = this.#rows.get(node)
    if (row === undefined) return
    row.failure = why
    row.failures = isRefusal ? Math.max(FAILURES_MAX, row.failures + 1) : row.failures + 1
    if (row.failures < FAILURES_MAX) return
    // Many streams may fail from one cause, so only a failed probe extends the ejection.
    if (row.isProbing) row.ejectionMs = Math.min(EJECTION_MS_MAX, 2 * row.ejectionMs)
    else if (row.ejectedUntil > now) return
    row.isProbing = false
    row.ejectedUntil = now + row.ejectionMs
  }

  /** Records that a stream to the instance has ended. */
  finished(node: NodeId): void {
    const row = this.#rows.get(node)
    if (row !== undefined) row.active = Math.max(0, row.active - 1)
  }

  setSuspended(node: NodeId, isSuspended: boolean): void {
    const row = this.#rows.get(node)
    if (row !== undefined) row.isSuspended = isSuspended
  }

  views(): InstanceView[] {
    return [...this.#rows.values()].map((row) => ({
      node: row.instance.node,
      isHealthy: row.instance.isHealthy !== false && row.failures < FAILURES_MAX,
      failure: row.failure,
      isSuspended: row.isSuspended,
      activeCount: row.active,
      rttMs: row.instance.rttMs ?? row.openMs,
    }))
  }

  readonly #cost = (row: Row): number => {
    switch (this.#strategy) {
      case 'least-connections':
        return row.active
      case 'latency':
        return row.instance.rttMs ?? row.openMs ?? 0 // unknown, so try it and measure
      case 'least-load':
        return row.instance.load ?? 0
      case 'round-robin':
      case 'weighted':
        return row.lastTurn
    }
  }
}

function newRow(instance: Instance): Row {
  return {
    instance,
    active: 0,
    failures: 0,
    failure: undefined,
    ejectedUntil: -Infinity,
    ejectionMs: EJECTION_MS_FIRST,
    isProbing: false,
    openMs: undefined,
    isSuspended: false,
    lastTurn: 0,
    credit: 0,
  }
}

function isUsable({ instance, ejectedUntil }: Row, now: MonotonicMs): boolean {
  return instance.isHealthy !== false && ejectedUntil <= now
}

/** Smooth weighted round robin, which is exact over each cycle. */
function byWeight(rows: readonly Row[]): Row | undefined {
  let total = 0
  for (const row of rows) {
    const { weight = 1 } = row.instance
    row.credit += weight
    total += weight
  }
  const best = leastBy(rows, ({ credit }) => -credit)
  if (best !== undefined) best.credit -= total
  return best
}

/** Returns the cheapest row. Ties go to fewer streams, then to the least recently chosen. */
function leastBy(rows: readonly Row[], cost: (row: Row) => number): Row | undefined {
  let best: Row | undefined
  for (const row of rows) {
    if (best === undefined || compare(row, best, cost) < 0) best = row
  }
  return best
}

function compare(one: Row, other: Row, cost: (row: Row) => number): number {
  return cost(one) - cost(other) || one.active - other.active || one.lastTurn - other.lastTurn
}
