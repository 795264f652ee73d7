/** Publishes a project's health in the service directory, where every node can read it. */
import type { Directory, Offer } from '@mycelium/component'
import { CONDITIONS, RESTART_REASONS } from '../../constants.ts'
import type { Unanswered } from '../../core/status/client-view.ts'
import { conditionOf, type Conditions, conditionsOf } from '../../core/status/project-health.ts'
import type { Restarts } from '../../core/status/restarts.ts'
import { ranOutOfMemory, type ServiceStatus } from '../../core/status/service-status.ts'
import type { ProjectFacts } from '../../core/status/troubles.ts'

/** The maximum length of a list in the service directory. */
export const LIST_MAX = 64
/** The maximum length of a text in such a list. */
const TEXT_CHARS_MAX = 512
const SIGNS_PREFIX = 'mycelium-signs.'
const UNANSWERED_PREFIX = 'mycelium-silent.'

type Details = NonNullable<Offer['details']>

/**
 * Returns a service announcement whose details list the project's services by condition, and their
 * recent restarts as `NAME COUNT TOTAL REASON [CODE]`.
 */
export function healthOffer(project: string, containers: readonly ServiceStatus[]): Offer {
  const details: Record<string, string[]> = {}
  for (const [name, condition] of Object.entries(conditionsOf(containers))) {
    details[condition] = [...(details[condition] ?? []), name].slice(0, LIST_MAX)
  }
  const restarted = containers.flatMap(({ name, restarts: one }) =>
    one ? [name, one.count, one.totalCount, one.reason, one.exitCode].join(' ').trim() : [],
  )
  if (restarted.length > 0) details['restarts'] = restarted.slice(0, LIST_MAX)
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

/** Returns the reachable nodes that publish a project's health. */
export function watchersOf(directory: Directory, project: string): string[] {
  return directory.offersOf(serviceOf(project)).flatMap((one) => (one.isReached ? one.node : []))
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

type Measured = Pick<ProjectFacts, 'shortages' | 'unmeasured'>

/** What the watcher of a project publishes besides the conditions of its services. */
interface Signs extends Measured {
  /** The services whose container was created, and has not been started. */
  readonly unstarted: readonly string[]
  readonly outOfMemory: readonly string[]
  /** When a container was last started, by the guest's clock. */
  readonly startedAt: string | undefined
}

export function signsOffer(
  project: string,
  containers: readonly ServiceStatus[],
  { shortages, unmeasured }: Measured,
): Offer {
  const unstarted = containers
    .filter((one) => one.state === 'created' && conditionOf(one) === 'starting' && !one.waitsFor)
    .map(({ name }) => name)
  const startedAt = containers.map((one) => one.startedAt).sort()
  const details = {
    ...shortages,
    unmeasured: unmeasured ? [unmeasured] : [],
    unstarted,
    outOfMemory: containers.filter(ranOutOfMemory).map(({ name }) => name),
    startedAt: startedAt.slice(-1),
  }
  return { service: `${SIGNS_PREFIX}${project}`, details: bounded(details) }
}

export function offeredSigns(directory: Directory, project: string): Signs | undefined {
  const [details] = reachedDetails(directory, `${SIGNS_PREFIX}${project}`)
  if (details === undefined) return undefined
  const { fullDisks = [], fillingDisks = [], silentShares = [], unstarted = [] } = details
  const shortages = { fullDisks, fillingDisks, silentShares }
  const [unmeasured, startedAt] = [details['unmeasured']?.[0], details['startedAt']?.[0]]
  return { shortages, unmeasured, unstarted, outOfMemory: details['outOfMemory'] ?? [], startedAt }
}

/** Returns the announcement of what a prober misses, unless it misses nothing. */
export function unansweredOffer(
  project: string,
  unanswered: Unanswered & { readonly unprobed?: readonly string[] },
): Offer | undefined {
  const details = bounded({ ...unanswered })
  if (Object.values(details).flat().length === 0) return undefined
  return { service: `${UNANSWERED_PREFIX}${project}`, details }
}

/** Returns what any reachable prober misses. */
export function offeredUnanswered(directory: Directory, project: string): Unanswered {
  const merged = (key: keyof Unanswered): string[] => labelsOf(directory, project, key)
  return { silent: merged('silent'), unheld: merged('unheld'), late: merged('late') }
}

/** Returns the targets for which a reachable full node knows no prober. */
export function offeredUnprobed(directory: Directory, project: string): string[] {
  return labelsOf(directory, project, 'unprobed')
}

function labelsOf(directory: Directory, project: string, key: string): string[] {
  const all = reachedDetails(directory, `${UNANSWERED_PREFIX}${project}`)
  return [...new Set(all.flatMap((details) => details[key] ?? []))]
}

/** The directory drops all details of an announcement if one of them is too long. */
function bounded(details: Details): Details {
  const cut = (texts: readonly string[]): string[] =>
    [...new Set(texts)].slice(0, LIST_MAX).map((text) => text.slice(0, TEXT_CHARS_MAX))
  return Object.fromEntries(Object.entries(details).map(([key, texts]) => [key, cut(texts)]))
}

function reachedDetails(directory: Directory, service: string): Details[] {
  return directory
    .offersOf(service)
    .flatMap((one) => (one.isReached && one.details ? [one.details] : []))
}

function detailsOf(directory: Directory, project: string): Offer['details'] {
  return reachedDetails(directory, serviceOf(project))[0]
}

function serviceOf(project: string): string {
  return `mycelium-project.${project}`
}
