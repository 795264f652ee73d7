/** The method of choosing a link for the next fragment. */
export type Strategy =
  | 'adaptive'
  | 'weighted-round-robin'
  | 'least-connections'
  | 'latency'
  | 'redundant'

export const STRATEGIES: readonly Strategy[] = [
  'adaptive',
  'weighted-round-robin',
  'least-connections',
  'latency',
  'redundant',
]

/** The properties of a link that the scheduler considers. */
export interface Choosable {
  readonly number: number
  /** The configured weight, above 0. If `undefined`, measurements decide: see {@link shareOf}. */
  readonly weight: number | undefined
  readonly flightBytes: number
  readonly flightCount: number
  /** The bandwidth in bytes per millisecond, or `undefined` before the first measurement. */
  readonly bandwidth: number | undefined
  readonly roundTripMs: number | undefined
  /** The minimum round-trip time, which excludes queueing. */
  readonly roundTripLeastMs: number | undefined
  /** The fraction of recent fragments that were retransmitted, 0 to 1. */
  readonly loss: number
  /** A degraded link's share is halved. */
  readonly isDegraded: boolean
}

/** What is to be sent. */
export interface Load {
  /** The size of the next fragment. */
  readonly bytes: number
  /** The total of the bytes that were accepted but not yet handed to a link. */
  readonly waitingBytes: number
}

/** The round-trip time that halves a link's share. The specification sets this threshold. */
const LATENCY_HALF_MS = 100

/** The most head-of-line blocking that using a slower link may cause: the same threshold. */
const HELD_MS_MAX = 100

/**
 * An idle link is probed with a duplicate fragment after being skipped this many times. A higher
 * value leaves a recovered link unused for longer; a lower one wastes more on a slow link.
 */
const PASSED_MAX = 64

/**
 * Returns a link's relative weight: bandwidth x latency factor x reliability, halved if it is
 * degraded. Divide by the sum over all links to get its share.
 */
export function shareOf(link: Choosable): number {
  const { weight, bandwidth = 1, roundTripMs = 0, loss } = link
  const latencyFactor = LATENCY_HALF_MS / (LATENCY_HALF_MS + roundTripMs)
  return (weight ?? bandwidth * latencyFactor * (1 - loss)) / penalty(link)
}

/**
 * The fraction of in-flight bytes that always counts as queued. They may have just been sent, and
 * of two equal links the emptier one is better.
 */
const QUEUED_SHARE = 1 / 8

/**
 * Estimates when `bytes` would arrive: the queueing and sending time plus half the minimum
 * round-trip time. Recent round trips are ignored once the bandwidth is known. Otherwise a link
 * that once had a long queue would get no more traffic, and never show that it has recovered.
 */
export function arrivalMs(link: Choosable, bytes: number): number {
  const { flightBytes, flightCount, bandwidth, roundTripMs = 0, roundTripLeastMs = 0 } = link
  if (bandwidth === undefined) return penalty(link) * flightCount + roundTripMs / 2
  const flightMs = flightBytes / bandwidth
  const queueMs = Math.max(QUEUED_SHARE * flightMs, flightMs - roundTripLeastMs)
  return penalty(link) * (queueMs + bytes / bandwidth) + roundTripLeastMs / 2
}

/**
 * Returns the latest arrival at which a free link is worth using although `full` ones are faster:
 * before they could carry the whole backlog, and without blocking it for long.
 */
function worthMs(full: readonly Choosable[], { bytes, waitingBytes }: Load): number {
  if (full.length === 0) return Infinity
  const soonestMs = Math.min(...full.map((link) => arrivalMs(link, bytes)))
  const bandwidth = full.reduce((sum, link) => sum + (link.bandwidth ?? 0), 0)
  return soonestMs + Math.min(HELD_MS_MAX, waitingBytes / bandwidth)
}

/** Chooses links by one strategy. Its only state is whose turn it is. */
export class LinkScheduler {
  readonly #strategy: Strategy
  /** Each link's credit in smooth weighted round robin. */
  readonly #credit = new Map<number, number>()
  /** For `adaptive`: how many fragments have skipped each idle link. */
  readonly #passed = new Map<number, number>()

  constructor(strategy: Strategy) {
    this.#strategy = strategy
  }

  /**
   * Chooses the links for one fragment, best first. It is sent over each of them.
   *
   * @param links - all links that are ready
   * @param hasRoom - whether a link accepts another fragment now
   * @returns an empty list to wait, because no link has room or a full one is still faster
   */
  choose<Link extends Choosable>(
    links: readonly Link[],
    { bytes, waitingBytes }: Load,
    hasRoom: (link: Link) => boolean,
  ): readonly Link[] {
    const free = links.filter(hasRoom)
    if (this.#strategy === 'adaptive') {
      // A link of unknown bandwidth is not worth waiting for.
      const full = links.filter((link) => link.bandwidth !== undefined && !hasRoom(link))
      const [best] = least(free, (link) => arrivalMs(link, bytes))
      if (best === undefined || arrivalMs(best, bytes) > worthMs(full, { bytes, waitingBytes })) {
        return []
      }
      return [best, ...this.#passedBy(free, best)]
    }
    if (free.length <= 1) return free
    switch (this.#strategy) {
      case 'latency':
        return least(free, (link) => penalty(link) * (link.roundTripMs ?? 0))
      case 'least-connections':
        return least(free, (link) => penalty(link) * (link.flightCount + 1))
      case 'weighted-round-robin':
        return [this.#byTurn(free)]
      case 'redundant': {
        const sooner = (one: Link, other: Link): number =>
          arrivalMs(one, bytes) - arrivalMs(other, bytes)
        return free.toSorted(sooner).slice(0, 2)
      }
    }
  }

  forget(link: number): void {
    this.#credit.delete(link)
    this.#passed.delete(link)
  }

  /**
   * Returns a link to probe: one that was skipped for so long that its measurements may be stale.
   */
  #passedBy<Link extends Choosable>(free: readonly Link[], chosen: Link): readonly Link[] {
    this.#passed.delete(chosen.number)
    for (const link of free) {
      if (link === chosen || link.flightCount > 0) continue
      const passed = (this.#passed.get(link.number) ?? 0) + 1
      this.#passed.set(link.number, passed)
      if (passed < PASSED_MAX) continue
      this.#passed.delete(link.number)
      return [link]
    }
    return []
  }

  /** Smooth weighted round robin, which is exact over each cycle for any weights. */
  #byTurn<Link extends Choosable>(links: readonly Link[]): Link {
    let best: Link | undefined
    let total = 0
    for (const link of links) {
      const share = shareOf(link)
      total += share
      this.#credit.set(link.number, this.#creditOf(link) + share)
      if (best === undefined || this.#creditOf(link) > this.#creditOf(best)) best = link
    }
    if (best === undefined) throw new RangeError('links must not be empty')
    this.#credit.set(best.number, this.#creditOf(best) - total)
    return best
  }

  #creditOf({ number }: Choosable): number {
    return this.#credit.get(number) ?? 0
  }
}

function penalty({ isDegraded }: Choosable): number {
  return isDegraded ? 2 : 1
}

function least<Link>(links: readonly Link[], cost: (link: Link) => number): readonly Link[] {
  let best: Link | undefined
  let lowest = Infinity
  for (const link of links) {
    const own = cost(link)
    if (best === undefined || own < lowest) [best, lowest] = [link, own]
  }
  return best === undefined ? [] : [best]
}
