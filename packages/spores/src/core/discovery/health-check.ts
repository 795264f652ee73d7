/** The options of a health probe, and the rule that turns its results into an instance's health. */

/** A health probe. Give exactly one of `http`, `tcp` and `command`. */
export interface HealthCheck {
  /**
   * A URL, or a path on the first HTTP endpoint. A `GET` must be answered with a status from 200
   * to 299, and with its whole body or the first 16 KiB. Redirects are not followed.
   */
  readonly http?: string
  /** `HOST:PORT` or `[IPV6]:PORT`, which must accept a connection. */
  readonly tcp?: string
  /** A program and its arguments. It runs without a shell, and must exit with 0. */
  readonly command?: readonly string[]
  /**
   * The time from the end of one probe to the start of the next, from 100 ms to an hour.
   * @default 5_000
   */
  readonly everyMs?: number
  /**
   * The time after which a probe fails, from 100 ms to a minute.
   * @default 2_000
   */
  readonly timeoutMs?: number
  /**
   * The number of failures in a row that make a passing instance fail, from 1 to 100. A higher
   * number hides more short faults, and notices a real one later.
   * @default 3
   */
  readonly failAfter?: number
  /**
   * The number of successes in a row that make a failing instance pass, from 1 to 100.
   * @default 1
   */
  readonly passAfter?: number
}

/** The health of a probed instance. */
export interface ProbeState {
  readonly health: 'passing' | 'failing'
  /** The number of results in a row that contradict `health`. */
  readonly contraryCount: number
}

export type Thresholds = Required<Pick<HealthCheck, 'failAfter' | 'passAfter'>>

/** Returns the state after one more probe. The first result counts at once. */
export function afterProbe(
  state: ProbeState | undefined,
  hasPassed: boolean,
  { failAfter, passAfter }: Thresholds,
): ProbeState {
  const health = hasPassed ? 'passing' : 'failing'
  if (state === undefined || state.health === health) return { health, contraryCount: 0 }
  const contraryCount = state.contraryCount + 1
  const isChanged = contraryCount >= (hasPassed ? passAfter : failAfter)
  return isChanged ? { health, contraryCount: 0 } : { health: state.health, contraryCount }
}
