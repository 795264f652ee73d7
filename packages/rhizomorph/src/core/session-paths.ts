import type { MonotonicMs, Random } from '@mycelium/interface'
import type { FailedPath } from './session-types.ts'

/** The longest delay before a failed path is retried while other paths work. */
const RETRY_MS_MAX = 60_000
const RETRY_GROWTH = 1.5

interface Path {
  readonly weight: number | undefined
  /** The consecutive failed attempts, including links that broke before carrying data. */
  failures: number
  /** The reason for the last failure. */
  why: string
  isRefused: boolean
  nextAt: MonotonicMs
}

export interface LossReason {
  readonly why: string
  /**
   * True if the connection was refused.
   * @default false
   */
  readonly isRefused?: boolean
}

/** How a link or a connection attempt ended. */
export interface PathLoss extends LossReason {
  /** True if the link had become ready. */
  readonly wasUp: boolean
  /** True if it carried message data in either direction. */
  readonly hasWorked: boolean
  /** True if no other link is making progress. */
  readonly isAlone: boolean
}

export interface SessionPathsConfig {
  readonly backoffMs: number
  readonly backoffMsMax: number
  readonly retryMs: number
  readonly isRefusalFinal?: boolean
}

/** The links that occupy paths. */
type Links = readonly { readonly path: number }[]

const isFree = (path: number, busy: Links): boolean => !busy.some((link) => link.path === path)

/** Schedules the opener's connection attempts on each path. An acceptor has no paths. */
export class SessionPaths {
  readonly #random: Random
  readonly #config: SessionPathsConfig
  readonly #paths = new Map<number, Path>()

  constructor(random: Random, config: SessionPathsConfig) {
    this.#random = random
    this.#config = config
  }

  /** Adds or replaces a path, which is then tried at once. */
  add(path: number, weight: number | undefined): void {
    this.#paths.set(path, { weight, failures: 0, why: '', isRefused: false, nextAt: -Infinity })
  }

  remove(path: number): void {
    this.#paths.delete(path)
  }

  weightOf(path: number): number | undefined {
    return this.#paths.get(path)?.weight
  }

  /** Returns the paths without a link whose next attempt is due. */
  due(busy: Links, now: MonotonicMs): readonly number[] {
    return this.#free(busy).flatMap(([path, { nextAt }]) => (nextAt <= now ? path : []))
  }

  /** This runs for each message, so it allocates nothing. */
  nextAttemptAt(busy: Links): MonotonicMs {
    let at = Infinity
    this.#paths.forEach(({ nextAt }, path) => {
      if (nextAt < at && isFree(path, busy)) at = nextAt
    })
    return at
  }

  #free(busy: Links): [number, Path][] {
    return [...this.#paths].filter(([path]) => isFree(path, busy))
  }

  /** Makes every path due now, because no link is making progress. */
  hurry(now: MonotonicMs): void {
    for (const path of this.#paths.values()) path.nextAt = Math.min(path.nextAt, now)
  }

  /**
   * Records a lost link or a failed attempt. A link that worked is retried at once, because most
   * breaks are brief.
   *
   * @param path - `undefined` if the link's path no longer exists
   */
  down(path: number | undefined, loss: PathLoss, now: MonotonicMs): void {
    const one = path === undefined ? undefined : this.#paths.get(path)
    if (one === undefined) return
    const { why, isRefused = false, wasUp, hasWorked, isAlone } = loss
    if (hasWorked) one.failures = 0
    const isAtOnce = wasUp && one.failures === 0
    one.nextAt = isAtOnce ? now : now + this.#delayMs(one.failures, isAlone)
    Object.assign(one, { why, isRefused })
    if (!hasWorked) one.failures++
  }

  /** True if `isRefusalFinal` is set and the last attempt on every path was refused. */
  get isPeerGone(): boolean {
    const isFinal = this.#config.isRefusalFinal === true && this.#paths.size > 0
    return isFinal && [...this.#paths.values()].every(({ isRefused }) => isRefused)
  }

  /** Returns the paths that have failed and have no link. */
  failed(busy: Links): readonly FailedPath[] {
    return this.#free(busy).flatMap(([path, { failures, why }]) =>
      failures === 0 ? [] : { path, failures, why },
    )
  }

  /** Returns the backoff delay. Half of it is random, so that peers spread out. */
  #delayMs(failures: number, isAlone: boolean): number {
    const { backoffMs, backoffMsMax, retryMs } = this.#config
    const many = Math.min(failures, 30)
    const whole = isAlone
      ? Math.min(backoffMsMax, backoffMs * 2 ** many)
      : Math.min(RETRY_MS_MAX, retryMs * RETRY_GROWTH ** many)
    const delayMs = Math.ceil(whole)
    return Math.ceil(delayMs / 2) + this.#random.below(Math.floor(delayMs / 2) + 1)
  }
}
