/** The health of a project in the directory of services, where every node finds it. */
import type { Directory, Offer } from '@mycelium/component'
import { CONDITIONS, type Conditions } from '../core/project-health.ts'

/** Of a list in the directory. */
const NAMES_MAX = 64

/** Its details list the services under their condition. */
export function healthOffer(project: string, conditions: Conditions): Offer {
  const details: Record<string, string[]> = {}
  for (const [name, condition] of Object.entries(conditions)) {
    details[condition] = [...(details[condition] ?? []), name].slice(0, NAMES_MAX)
  }
  return { service: serviceOf(project), details }
}

/** Nothing: no node that is reached hears its engine. */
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
