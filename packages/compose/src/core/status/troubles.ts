/** Lists what is wrong with a project whose guest runs, for `ps`, the verdict and the history. */
import { toDo } from '@mycelium/interface/errors'
import { type DelayedGuest, delayTroubleOf } from '@mycelium/vms/core'
import { shortList } from '../short-list.ts'
import type { Unanswered } from './client-view.ts'
import { type Conditions, isTroubled, type ProjectState } from './project-health.ts'
import type { Shortages } from './usage.ts'

/** The most ports and names that a message lists. */
const LISTED_MAX = 3
const LATE = 'clients get no answer yet from'
const MORE_MEMORY = "unless it leaks, raise its mem_limit or the project's --memory; "

/** The kinds, with the state that each gives a project. Causes come before their effects. */
const STATES = {
  'disk-full': 'degraded',
  share: 'degraded',
  unstarted: 'degraded',
  services: 'degraded',
  unpublished: 'degraded',
  unheld: 'degraded',
  silent: 'degraded',
  replaced: 'starting',
  late: 'starting',
  unmeasured: 'starting',
  'disk-filling': 'running',
  delayed: 'running',
  slowed: 'running',
} as const

export interface Trouble {
  readonly kind: keyof typeof STATES
  readonly state: (typeof STATES)[keyof typeof STATES]
  /** What is wrong, without a capital letter or a full stop. */
  readonly message: string
  readonly fix: string
}

/** What is known of a project. Whatever is absent causes no trouble. */
export interface ProjectFacts extends Omit<DelayedGuest, 'isProject'> {
  readonly diskMebibytes?: number | undefined
  /** True if `rollback --keep-data` has a version to return to. */
  readonly hasEarlierVersion?: boolean | undefined
  /** True if its last deploy or update has failed, and that version was complete. */
  readonly hasFailedChange?: boolean | undefined
  /** True if a command or the network works on a change. */
  readonly isUnderway?: boolean | undefined
  readonly conditions?: Conditions | undefined
  /** The services of which the kernel has killed a process for lack of memory. */
  readonly outOfMemory?: readonly string[] | undefined
  readonly shortages?: Shortages | undefined
  /** Why its disks could not be measured. They may then be full. */
  readonly unmeasured?: string | undefined
  readonly unanswered?: Unanswered | undefined
  /** The services that an unfinished change has not started, if no command works on it. */
  readonly unstarted?: readonly string[] | undefined
  /** True if it has HTTPS names that do not lead to it. */
  readonly isUnpublished?: boolean | undefined
}

/** Returns the troubles. The remedy of the first is the one to try first. */
export function troublesOf(facts: ProjectFacts): Trouble[] {
  const { name, diskMebibytes, shortages, unmeasured, unanswered, unstarted } = facts
  const grow =
    `mycelium vm change ${name} --disk ${largerDiskMebibytes(diskMebibytes)} ` +
    '(this enlarges the disk, and restarts all services)'
  const again = facts.isUnderway ? waitOf(facts) : 'deploy it again'
  const finish = facts.hasEarlierVersion && !facts.isUnderway ? rollbackOf(facts) : again
  const share = 'bring its server back; reads and writes wait until then'
  const slow = delayTroubleOf({ ...facts, isProject: true })
  return [
    ...each('disk-full', shortages?.fullDisks, grow),
    ...each('share', shortages?.silentShares, share),
    ...each(
      'unstarted',
      unstarted?.map((service) => `${service} is down, because a change was interrupted`),
      finish,
    ),
    ...serviceTroubles(facts),
    ...each('unpublished', facts.isUnpublished ? ['its HTTPS names are not published'] : [], again),
    ...each(
      'unheld',
      listed('no machine holds the address of', unanswered?.unheld),
      'start or reconnect its gateways; mycelium lan says what they lack',
    ),
    ...each('silent', listed('clients get no answer from', unanswered?.silent), silenceFix(facts)),
    ...each('late', listed(LATE, unanswered?.late), `wait, or see mycelium logs ${name}`),
    ...each(
      'unmeasured',
      unmeasured === undefined ? [] : [`its disks cannot be measured (${unmeasured})`],
      `wait, or see mycelium ps ${name}`,
    ),
    ...each('disk-filling', shortages?.fillingDisks, grow),
    ...(slow ? each(slow.kind, [slow.message], slow.fix) : []),
  ]
}

/** Returns the state of a project with these troubles, given the state of its services. */
export function stateWith(state: ProjectState, troubles: readonly Trouble[]): ProjectState {
  const isUp = state === 'running' || state === 'starting'
  return isUp && troubles.some((one) => one.state === 'degraded') ? 'degraded' : state
}

/** Returns the line of `ps` for a trouble. */
export function noteOf({ message, fix }: Pick<Trouble, 'message' | 'fix'>): string {
  return toDo(`${message.charAt(0).toUpperCase()}${message.slice(1)}`, fix)
}

/** True for the line of `ps` that names the ports which do not answer yet. */
export function isLateNote(note: string): boolean {
  return note.toLowerCase().startsWith(LATE)
}

function each(kind: Trouble['kind'], messages: readonly string[] = [], fix = ''): Trouble[] {
  return messages.map((message) => ({ kind, state: STATES[kind], message, fix }))
}

/** Returns a text that names the first labels, or none if there is no label. */
export function listed(start: string, labels: readonly string[] = []): string[] {
  return labels.length > 0 ? [`${start} ${shortList(labels, LISTED_MAX)}`.trimStart()] : []
}

function serviceTroubles(facts: ProjectFacts): Trouble[] {
  const troubled = Object.entries(facts.conditions ?? {}).filter(([, one]) => isTroubled(one))
  if (troubled.length === 0) return []
  const lacksMemory = (service: string): boolean => facts.outOfMemory?.includes(service) ?? false
  const message = troubled
    .map(([service, one]) => `${service} (${one}${lacksMemory(service) ? ', out of memory' : ''})`)
    .join(', ')
  // A container that a change has stopped often exits with a code other than 0.
  if (facts.isUnderway && troubled.every(([, one]) => one === 'failed')) {
    const names = troubled.map(([service]) => service)
    return each('replaced', listed('a change has stopped', names), waitOf(facts))
  }
  const broken = troubled.flatMap(([service, one]) => (one === 'waiting' ? [] : service))
  const fix =
    broken.length > 0
      ? restartOf(facts, broken)
      : `bring back the share that it waits for; see mycelium ps ${facts.name}`
  const more = !facts.isUnderway && broken.some(lacksMemory) ? MORE_MEMORY : ''
  return each('services', [message], more + fix)
}

/** A restart would only prolong a slow boot. */
function silenceFix(facts: ProjectFacts): string {
  const { name, conditions } = facts
  if (conditions === undefined)
    return `wait, because it is still booting; if that lasts: mycelium vm console ${name}`
  const isStarting = Object.values(conditions).includes('starting') && !facts.hasFailedChange
  return isStarting ? `wait for its start, or see mycelium logs ${name}` : restartOf(facts)
}

function restartOf(facts: ProjectFacts, services: readonly string[] = []): string {
  if (facts.isUnderway) return waitOf(facts)
  if (facts.hasFailedChange) return undoOf(facts)
  const words = [facts.name, ...services].join(' ')
  const undo = facts.hasEarlierVersion ? `; if its last change broke it: ${rollbackOf(facts)}` : ''
  return `see mycelium logs ${words}; to try again: mycelium restart ${words}${undo}`
}

/** Returns the remedy for a deploy or an update that has failed. */
export function undoOf(facts: ProjectFacts): string {
  return `undo its last change, and keep all data: ${rollbackOf(facts)}`
}

function rollbackOf({ name }: ProjectFacts): string {
  return `mycelium rollback ${name} --keep-data`
}

function waitOf({ name }: ProjectFacts): string {
  return `wait until its change has ended, and then see mycelium ps ${name}`
}

/** Advises a full disk to grow by half, in whole GiB, which leaves it about two thirds full. */
function largerDiskMebibytes(now = 0): number {
  return Math.ceil((now * 1.5) / 1_024) * 1_024
}
