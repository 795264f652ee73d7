/** Counts the restarts that a container's restart policy caused, and finds their reason. */
import type { RESTART_REASONS } from '../../constants.ts'

/** Restarts are counted over this time. */
export const RESTART_WINDOW_MS = 600_000
/** A service is troubled for this long after a crash. It is short, since commands wait for it. */
export const QUIET_MS = 60_000
/** This many restarts make a service troubled for as long as they are counted. */
const TROUBLED_RESTARTS_MIN = 3
/** An exit this long after a kill for memory is blamed on it, as a shutdown takes time. */
const OUT_OF_MEMORY_MS_MAX = 30_000
/** The exit code after SIGKILL. */
const EXIT_CODE_KILLED = 137

/** The recent restarts of a container. Those by its owner do not count. */
export interface Restarts {
  /** The number of restarts in the last 10 minutes. */
  readonly count: number
  /** The number of restarts since the container was last started by its owner or by a boot. */
  readonly totalCount: number
  /** Why it last ended. It is `unknown` if the engine has dropped that event. */
  readonly reason: (typeof RESTART_REASONS)[number]
  readonly exitCode?: number | undefined
}

/** An event of the engine. Times are by the guest's clock. */
export interface ContainerEvent {
  readonly action: 'start' | 'oom' | 'die'
  readonly atMs: number
  readonly exitCode?: number | undefined
}

interface RestartFacts {
  /** The engine's `RestartCount`, which a start or restart by the owner resets. */
  readonly totalCount: number
  /** True if the container stays down, so that its last exit caused no restart. */
  readonly hasEnded: boolean
  readonly finishedAtMs: number
  /** The container's events, oldest first. Early ones may be missing. */
  readonly events: readonly ContainerEvent[]
}

/** Returns undefined if the container has not restarted within {@link RESTART_WINDOW_MS}. */
export function restartsOf(
  { totalCount, hasEnded, finishedAtMs, events }: RestartFacts,
  nowMs: number,
): Restarts | undefined {
  if (totalCount === 0 || nowMs - finishedAtMs > RESTART_WINDOW_MS) return undefined
  const exits = events
    .filter(({ action }) => action === 'die')
    .slice(0, hasEnded ? -1 : undefined)
    .slice(-totalCount)
    .filter(({ atMs }) => nowMs - atMs <= RESTART_WINDOW_MS)
  const last = exits.at(-1)
  if (last === undefined) return hasEnded ? undefined : { count: 1, totalCount, reason: 'unknown' }
  const reason = isOutOfMemory(last, events) ? 'out-of-memory' : 'exited'
  return { count: exits.length, totalCount, reason, exitCode: last.exitCode }
}

/**
 * The engine may report a kill for memory after the exit. In a guest that has run out of memory as
 * a whole, the report can even follow the next start, or precede the exit by minutes. Then only the
 * exit code connects them.
 */
function isOutOfMemory(exit: ContainerEvent, events: readonly ContainerEvent[]): boolean {
  const starts = events.filter(({ action }) => action === 'start').map(({ atMs }) => atMs)
  const isKilled = exit.exitCode === EXIT_CODE_KILLED
  const earliest = exit.atMs - (isKilled ? RESTART_WINDOW_MS : OUT_OF_MEMORY_MS_MAX)
  const from = Math.max(earliest, ...starts.filter((at) => at < exit.atMs))
  const lateUntil = isKilled ? exit.atMs + OUT_OF_MEMORY_MS_MAX : 0
  const until = Math.max(starts.find((at) => at > exit.atMs) ?? Infinity, lateUntil)
  return events.some(({ action, atMs }) => action === 'oom' && atMs >= from && atMs < until)
}

/** Completes what one query saw with what the node that follows the engine's events has seen. */
export function mergeRestarts(own: Restarts, watched: Restarts | undefined): Restarts {
  // A higher total is from before a restart by the owner, or from another container.
  if (watched === undefined || watched.totalCount > own.totalCount) return own
  const count = Math.max(own.count, watched.count)
  return { ...(own.reason === 'unknown' ? watched : own), count, totalCount: own.totalCount }
}

/** True if the last restart followed a failure, and the container has not been quiet since. */
export function hasJustCrashed({ exitCode }: Restarts, sinceExitMs: number): boolean {
  return exitCode !== 0 && sinceExitMs < QUIET_MS
}

export function keepsRestarting({ count, reason }: Restarts): boolean {
  return count >= TROUBLED_RESTARTS_MIN || reason === 'out-of-memory'
}

/** Returns a phrase such as `restarted 3 times in 10 min, last: out of memory`. */
export function restartsText({ count, reason, exitCode }: Restarts): string {
  const times = count === 1 ? 'once' : `${count} times`
  const last = {
    'out-of-memory': ', last: out of memory',
    exited: `, last: exit code ${exitCode}`,
    unknown: '',
  }[reason]
  return `restarted ${times} in ${RESTART_WINDOW_MS / 60_000} min${last}`
}
