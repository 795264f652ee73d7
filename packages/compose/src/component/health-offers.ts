/** Publishes a project's health in the service directory, where every node can read it. */
import type { Directory, Offer } from '@mycelium/component'
import { CONDITIONS, type Conditions, conditionsOf } from '../core/project-health.ts'
import { RESTART_REASONS, type Restarts } from '../core/restarts.ts'
import type { ServiceStatus } from '../core/service-status.ts'

/** The maximum length of a list in the service directory. */
const NAMES_MAX = 64

/**
 * Returns a service announcement whose details list the project's services by condition, and their
 * recent restarts as `NAME COUNT TOTAL REASON [CODE]`.
 */
export function healthOffer(project: string, containers: readonly ServiceStatus[]): Offer {
  const details: Record<string, string[]> = {}
  for (const [name, condition] of Object.entries(conditionsOf(containers))) {
    details[condition] = [...(details[condition] ?? []), name].slice(0, NAMES_MAX)
  }
  const restarted = containers.flatMap(({ name, restarts: one }) =>
    one ? [name, one.count, one.totalCount, one.reason, one.exitCode].join(' ').trim() : [],
  )
  if (restarted.length > 0) details['restarts'] = restarted.slice(0, NAMES_MAX)
  return { service: serviceOf(project), details }
}

/**
 * Returns a project's published health, or undefined if no reachable node is watching its engine.
 */
export function offeredHealth(directory: Directory, project: string): Conditions | undefined {
  const details = detailsOf(directory, project)
  if (details === undefined) return undefined
  return Object.fromEntries(
    CONDITIONS.flatMap((condition) => (details[condition] ?? []).map((name) => [name, condition])),
  )
}

/** Returns the published restarts of each service: those of its container that has the most. */
export function offeredRestarts(directory: Directory, project: string): Map<string, Restarts> {
  const all = (detailsOf(directory, project)?.['restarts'] ?? []).flatMap((line) => {
    const [, name, count, total, word, code] =
      /^(\S+) (\d+) (\d+) (\S+)(?: (\d+))?$/.exec(line) ?? []
    const reason = RESTART_REASONS.find((known) => known === word)
    if (name === undefined || reason === undefined) return []
    const exitCode = code === undefined ? undefined : Number(code)
    return [[name, { count: Number(count), totalCount: Number(total), reason, exitCode }] as const]
  })
  return new Map(all.sort(([, a], [, b]) => a.count - b.count))
}

function detailsOf(directory: Directory, project: string): Offer['details'] {
  return directory.offersOf(serviceOf(project)).find((one) => one.isReached)?.details
}

function serviceOf(project: string): string {
  return `mycelium-project.${project}`
}
