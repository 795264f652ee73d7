import { CONDITIONS, type PROJECT_STATES } from '../../constants.ts'
import { keepsRestarting } from './restarts.ts'
import type { ServiceStatus } from './service-status.ts'

export type Condition = (typeof CONDITIONS)[number]
/** The condition of each service, by name. */
export type Conditions = Readonly<Record<string, Condition>>

export type ProjectState = (typeof PROJECT_STATES)[number]

export function conditionOf(service: ServiceStatus): Condition {
  const { state, health, exitCode, isStopped, waitsFor, restarts, hasJustCrashed } = service
  if (waitsFor) return waitsFor.problem === undefined ? 'starting' : 'waiting'
  switch (state) {
    case 'running':
      if (hasJustCrashed) return 'restarting'
      return restarts && keepsRestarting(restarts) ? 'restarting' : (health ?? state)
    case 'paused':
    case 'restarting':
      return state
    case 'created':
    case 'removing':
      return isStopped ? 'stopped' : 'starting'
    case 'exited':
    case 'dead':
      if (isStopped) return 'stopped'
      return exitCode === 0 ? 'done' : 'failed'
  }
}

/** Returns the condition of each service, which is that of its worst container. */
export function conditionsOf(containers: readonly ServiceStatus[]): Conditions {
  return worstConditions(containers.map((one) => ({ name: one.name, condition: conditionOf(one) })))
}

/** Returns the worst of the conditions that are given for each service. */
export function worstConditions(
  containers: readonly { readonly name: string; readonly condition: Condition }[],
): Conditions {
  const worst = new Map<string, Condition>()
  for (const one of containers) {
    const both = [one.condition, worst.get(one.name)]
    worst.set(one.name, CONDITIONS.find((known) => both.includes(known)) ?? 'failed')
  }
  return Object.fromEntries(worst)
}

export function isTroubled(condition: Condition): boolean {
  return CONDITIONS.indexOf(condition) < CONDITIONS.indexOf('starting')
}

/**
 * Returns the state of a project whose guest is running.
 * @param conditions - undefined if its engine does not respond
 */
export function stateBy(conditions: Conditions | undefined): ProjectState {
  if (conditions === undefined) return 'starting'
  const all = Object.values(conditions)
  if (all.some(isTroubled)) return 'degraded'
  if (all.includes('starting')) return 'starting'
  return all.includes('running') || all.includes('healthy') ? 'running' : 'stopped'
}
