/** Decides whether all is well, which machine may fail, and what to do. */
import type { ServiceReport, Shortfall } from '@mycelium/component/core'
import type { VerdictFinding, MachineFacts, NetworkFacts, Survey } from './facts.ts'
import { findingsOf, type HeadedFinding, withoutHeadline } from './findings.ts'

export interface MachineOverview extends Pick<MachineFacts, 'witnessLink'> {
  readonly node: string
  readonly name: string
  readonly state: 'up' | 'unreachable' | 'maintenance'
  /** Whether everything would go on without it. Absent if it is off, or if that is unknown. */
  readonly mayFail?: boolean | undefined
  /** What its failure would cost. Each is a clause that follows "Without it,". */
  readonly consequences: readonly string[]
}

export interface SiteOverview extends Pick<MachineOverview, 'mayFail' | 'consequences'> {
  readonly name: string
}

export interface Overview {
  /** The severity of the gravest finding. Advice counts as `well`. */
  readonly level: 'well' | 'warning' | 'critical'
  /** The verdict, such as `All is well. Any one machine may fail.` */
  readonly verdict: string
  /** The name of the node that has given it. */
  readonly observer: string
  /** False if the services could not be checked. Further things may then be wrong. */
  readonly isComplete: boolean
  readonly services: readonly ServiceReport[]
  readonly machines: readonly MachineOverview[]
  /** Absent in a network with one site. */
  readonly sites?: readonly SiteOverview[] | undefined
  /** Dead machines first, and then the gravest. */
  readonly findings: readonly VerdictFinding[]
}

/** Returns the verdict on a network. It never calls a network well that it could not check. */
export function overviewOf(facts: NetworkFacts): Overview {
  const survey =
    typeof facts.survey === 'string' || 'failure' in facts.survey ? undefined : facts.survey
  const findings = findingsOf(facts)
  const machines = facts.machines.map((one) => machineOverviewOf(one, survey))
  const sites = (facts.sites ?? []).map((name) => ({
    name,
    ...effectOf(survey?.siteShortfalls?.get(name)),
  }))
  const has = (level: VerdictFinding['severity']) =>
    findings.some(({ severity }) => severity === level)
  return {
    level: (['critical', 'warning'] as const).find(has) ?? 'well',
    verdict: [
      ...openingOf(findings, machines),
      ...siteSentence(sites),
      ...soleSentences(survey),
    ].join(' '),
    observer: facts.observer,
    isComplete: survey !== undefined,
    services: survey?.services ?? [],
    machines,
    ...(sites.length > 0 && { sites }),
    findings: findings.map(withoutHeadline),
  }
}

function machineOverviewOf(machine: MachineFacts, survey: Survey | undefined): MachineOverview {
  const { node, name, isReachable, drain, witnessLink } = machine
  const state = drain !== undefined ? 'maintenance' : isReachable ? 'up' : 'unreachable'
  const shortfalls = isReachable ? survey?.shortfalls.get(node) : undefined
  return {
    node,
    name,
    state,
    ...(witnessLink && { witnessLink: isReachable ? witnessLink : 'unknown' }),
    ...effectOf(shortfalls),
  }
}

function effectOf(shortfalls: readonly Shortfall[] | undefined): Omit<SiteOverview, 'name'> {
  return {
    ...(shortfalls && { mayFail: shortfalls.every(({ severity }) => severity === 'weakened') }),
    consequences: shortfalls?.map(({ message }) => message) ?? [],
  }
}

/** Says what is wrong, and which machine may fail. */
function openingOf(
  findings: readonly HeadedFinding[],
  machines: readonly MachineOverview[],
): string[] {
  const problems = findings.filter(({ severity }) => severity !== 'advice')
  if (problems.length > 0) return [...problemSentences(problems), toleranceSentence(machines, 'No')]
  const up = machines.filter(isInService)
  return up.every(({ mayFail }) => mayFail === false)
    ? ['All is well,', toleranceSentence(machines, 'but no')]
    : ['All is well.', toleranceSentence(machines, 'No')]
}

function isInService({ state, mayFail }: MachineOverview): boolean {
  return state === 'up' || mayFail === false
}

function problemSentences(problems: readonly HeadedFinding[]): string[] {
  // A dead machine must not hide that something does not work.
  const outage = problems.find(({ severity }) => severity === 'critical')
  const told = problems
    .filter((one, at) => at === 0 || one === outage)
    .map(({ headline }) => headline)
  const more = problems.length - told.length
  if (more === 0) return told
  return [...told, more === 1 ? 'There is 1 more problem.' : `There are ${more} more problems.`]
}

/** Says which site may fail. Nothing is said if that is not known of any. */
function siteSentence(sites: readonly SiteOverview[]): string[] {
  const up = sites.filter(({ mayFail }) => mayFail !== undefined)
  if (up.length === 0) return []
  const site = up.length < sites.length ? 'further site' : 'site'
  const spare = up.filter(({ mayFail }) => mayFail).map(({ name }) => name)
  if (spare.length === 0) return [`No ${site} may fail.`]
  if (spare.length === up.length) return [`Any one ${site} may fail.`]
  return [`Of the sites, only ${spare.join(' or ')} may fail.`]
}

function toleranceSentence(machines: readonly MachineOverview[], no: 'No' | 'but no'): string {
  const up = machines.filter(isInService)
  if (up.some(({ mayFail }) => mayFail === undefined))
    return 'It is not known which machine may fail.'
  const machine = up.length < machines.length ? 'further machine' : 'machine'
  const needed = up.filter(({ mayFail }) => !mayFail).map(({ name }) => name)
  if (needed.length === up.length) return `${no} ${machine} may fail.`
  const spare = up.filter(({ mayFail }) => mayFail).map(({ name }) => name)
  if (spare.length < needed.length) return `Only ${spare.join(' or ')} may fail.`
  return `Any one ${machine} may fail${needed.length > 0 ? `, except ${needed.join(', ')}` : ''}.`
}

/** Names the machines that are no members, and for which nothing can take over. */
function soleSentences(survey: Survey | undefined): string[] {
  return (survey?.services ?? [])
    .filter(({ mayFail, state }) => mayFail === false && state !== 'down')
    .map(({ kind, name }) => `The ${kind} ${name} may not fail.`)
}
