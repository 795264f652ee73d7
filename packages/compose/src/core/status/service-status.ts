import { NoServiceError } from '../../errors.ts'
import type { Restarts } from './restarts.ts'

/** One container of a service, as the engine knows it. */
export interface ServiceStatus {
  readonly name: string
  readonly containerId: string
  readonly image: string
  readonly state: 'created' | 'running' | 'paused' | 'restarting' | 'removing' | 'exited' | 'dead'
  /** Present only while the container runs, and if it has a health check. */
  readonly health?: 'starting' | 'healthy' | 'unhealthy'
  /** Present only when the container has exited. */
  readonly exitCode?: number
  /** Why the engine could not start it. Its logs then have nothing of that attempt. */
  readonly startError?: string
  /** True if it was stopped with `stop`, so that a boot does not start it. */
  readonly isStopped: boolean
  /** The start time by the guest's clock, in RFC 3339. It changes on each restart. */
  readonly startedAt: string
  /** The share without which it cannot start. `problem` is absent until a mount has failed. */
  readonly waitsFor?: { readonly share: string; readonly problem?: string }
  /** Present if its restart policy has restarted it in the last 10 minutes. */
  readonly restarts?: Restarts
  /** True if its restart policy has restarted it after a failure in the last minute. */
  readonly hasJustCrashed?: boolean
  /** True if one of its processes has been killed for lack of memory since its last start. */
  readonly isOutOfMemory?: boolean
  readonly memoryLimitBytes?: number
}

/** True if the kernel has killed a process of the container, in this run or the one before. */
export function ranOutOfMemory(one: {
  readonly isOutOfMemory?: boolean | undefined
  readonly restarts?: Restarts | undefined
}): boolean {
  return one.isOutOfMemory === true || one.restarts?.reason === 'out-of-memory'
}

/**
 * Checks that a project has the services that a command names.
 * @throws {NoServiceError} if one of `names` is not in `known`
 */
export function checkServices(
  names: readonly string[],
  { known }: { known: readonly string[] },
): void {
  const unknown = names.find((name) => !known.includes(name))
  if (unknown === undefined) return
  const remedy =
    known.length === 0 ? 'deploy it first' : `name one of ${[...new Set(known)].join(', ')}`
  throw new NoServiceError(`the project has no service ${unknown}: ${remedy}`)
}

/** Describes the differences between two snapshots, with a line for each changed service. */
export function serviceChanges(
  snapshots: Record<'before' | 'after', readonly ServiceStatus[]>,
): string[] {
  const names = new Set([...snapshots.after, ...snapshots.before].map(({ name }) => name))
  return [...names].flatMap((name) => {
    const before = snapshots.before.filter((one) => one.name === name)
    const after = snapshots.after.filter((one) => one.name === name)
    const isNew = (key: keyof ServiceStatus) => (one: ServiceStatus) =>
      before.every((old) => old[key] !== one[key])
    if (before.length === 0) return `service ${name}: added`
    if (after.length === 0) return `service ${name}: removed, its volumes are kept`
    if (after.length !== before.length) return `service ${name}: scaled to ${after.length}`
    if (after.some(isNew('containerId'))) return `service ${name}: replaced`
    return after.some(isNew('startedAt')) ? `service ${name}: started` : []
  })
}

/** True if the container is running or has completed successfully. */
export function isUp({ state, exitCode, isStopped }: ServiceStatus): boolean {
  return state === 'running' || (exitCode === 0 && !isStopped)
}

/** What the guest prints after its first attempt to start the services. */
export const BOOT_END: RegExp = /guest: project (is up|did not come up)/

/** True if a guest's console shows that its boot is still starting the services. */
export function isBootUnderway(lines: readonly string[]): boolean {
  const begunAt = lines.findLastIndex((line) => /guest: engine (has started|is ready)/.test(line))
  return begunAt > lines.findLastIndex((line) => BOOT_END.test(line))
}

/** The exit code that the engine gives the containers that ran when the guest last went down. */
const INTERRUPTED = 255

/** True for a container that ran when the guest went down, and that the boot is yet to start. */
export function isAwaitingBoot({ exitCode, isStopped }: ServiceStatus): boolean {
  return exitCode === INTERRUPTED && !isStopped
}
