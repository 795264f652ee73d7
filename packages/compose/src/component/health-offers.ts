/** Publishes a project's health in the service directory, where every node can read it. */
import type { Directory, Offer } from '@mycelium/component'
import { CONDITIONS, type Conditions } from '../core/project-health.ts'

/** The maximum length of a list in the service directory. */
const NAMES_MAX = 64

/** Returns a service announcement whose details list the project's services by condition. */
export function healthOffer(project: string, conditions: Conditions): Offer {
  const details: Record<string, string[]> = {}
  for (const [name, condition] of Object.entries(conditions)) {
    details[condition] = [...(details[condition] ?? []), name].slice(0, NAMES_MAX)
  }
  return { service: serviceOf(project), details }
}

/**
 * Returns a project's published health, or undefined if no reachable node is watching its engine.
 */
export function offeredHealth(directory: Directory, project: string): Conditions | undefined {
  const { details } = directory.offersOf(serviceOf(project)).find((one) => one.isReached) ?? {}
  if (details === undefined) return undefined
  return Object.fromEntries(
    CONDITIONS.flatMap((condition) => (details[condition] ?? []).map((name) => [name, condition])),
  )
}

function serviceOf(project: string): string {
  return `mycelium-project.${project}`
}
