/** Says what is known about the updates of a project, for `ps`, the page and the verdict. */
import type { Finding } from '@mycelium/component'
import { toDo } from '@mycelium/interface/errors'
import { shortList } from '../../core/short-list.ts'
import { STEPS, UPDATED_PARTS } from '../../constants.ts'
import type { GuardedChange } from '../../core/updates/guarded-change.ts'
import { isHalted, NOT_RUNNING } from '../../core/updates/outcomes.ts'
import { type Part, windowOf, windowText } from '../../core/updates/schedule.ts'
import { hasSecurityUpdate, newerSystemText } from '../../core/updates/security.ts'
import type { ProjectView } from '../commands.ts'
import type { Context } from '../context.ts'
import type { ProjectRecord } from '../store.ts'
import { FINDINGS } from './findings.ts'
import { wasWindowMissed } from './missed-window.ts'
import type { NetworkUpdates } from '../update-store.ts'

/** For how long a failed update is a warning. It outlasts the time to the next daily window. */
const WARNING_MS_MAX = 2 * 86_400_000
/** An answer is no longer shown after this time, as when the checks have been turned off. */
const ANSWER_MS_MAX = 3 * 86_400_000
/** The most services that a text lists. */
const LISTED_MAX = 4

export const listed = (names: readonly string[]): string => shortList(names, LISTED_MAX)

type Updates = NonNullable<ProjectView['updates']>

/** Returns the fields of a project's view. `notes` has its further notes. */
export function describeUpdates(
  context: Context,
  record: ProjectRecord,
  network: NetworkUpdates,
): { readonly updates?: Updates; readonly notes: readonly string[] } {
  const { name, guarded, updates: { check, attempts } = {} } = record
  const scheduled = UPDATED_PARTS.filter((part) => windowIn(record, network, part))
  const updates: Updates = {
    ...newerOf(context, record, network),
    windows: scheduled.map((part) => `${part} ${windowIn(record, network, part)}`),
  }
  const { unknown = [] } = recent(context, check) ?? {}
  const { failure } = recent(context, network.systemCheck) ?? {}
  const notes = [
    ...(guarded ? [progressOf(guarded)] : []),
    ...updateFindings(context, record, network).map(({ message, fix }) =>
      toDo(`T${message.slice(1)}`, fix),
    ),
    ...scheduled.flatMap((part) => {
      const { obstacle } = attempts?.[part] ?? {}
      return obstacle === undefined || missedParts(context, record, network).includes(part)
        ? []
        : `Its last window for the ${part} was not used: ${obstacle}`
    }),
    ...(unknown.length > 0
      ? [
          `The registry of ${listed(unknown)} has not said whether there is a newer image. ` +
            `To see why: mycelium update ${name} --check`,
        ]
      : []),
    ...(failure === undefined
      ? []
      : [`It is not known whether its system is current: ${briefCauseOf(failure)}`]),
  ]
  const isEmpty = updates.images.length + scheduled.length === 0 && !updates.system
  return { notes, ...(!isEmpty && { updates }) }
}

/** Returns why no system can be built, without the output of the tool that has failed. */
export function briefCauseOf(failure: string): string {
  return failure.replace(/^no guest image: /, '').replace(/[:.]\s.*|\.$/s, '')
}

function progressOf({ step, candidate: { label } }: GuardedChange): string {
  const isUndoing = step !== 'report' && STEPS.indexOf(step) >= STEPS.indexOf('return')
  return isUndoing
    ? `Its update to ${label} has failed, and is being undone.`
    : `It is being updated to ${label}.`
}

export function updateFindings(
  context: Context,
  record: ProjectRecord,
  network: NetworkUpdates,
): Finding[] {
  return [
    ...failureFindings(context, record),
    ...missedFindings(context, record, network),
    ...newerFindings(context, record, network),
  ]
}

function missedParts(
  { clock }: Context,
  { stage, ending, updates: { schedule: own, attempts } = {} }: ProjectRecord,
  network: NetworkUpdates,
): Part[] {
  if (stage !== 'deployed') return []
  const times = { changedAt: ending?.at ?? 0, now: clock.unixMs() }
  return UPDATED_PARTS.filter((part) => {
    const [window, last] = [windowOf(part, { own, network: network.schedule }), attempts?.[part]]
    return window && last?.obstacle !== NOT_RUNNING && wasWindowMissed(window, last, times)
  })
}

function missedFindings(
  context: Context,
  record: ProjectRecord,
  network: NetworkUpdates,
): Finding[] {
  const causes = missedParts(context, record, network).map((part) => {
    const { obstacle = 'other updates took its time, or no node was ready' } =
      record.updates?.attempts?.[part] ?? {}
    return `for its ${part} (${obstacle})`
  })
  if (causes.length === 0) return []
  return [FINDINGS['update-window-unused']({ project: record.name, what: causes.join(' and ') })]
}

function failureFindings({ clock }: Context, { name, updates }: ProjectRecord): Finding[] {
  const { message = '', fix, at = 0 } = updates?.last ?? {}
  const isStuck = isHalted(updates)
  if (fix === undefined || (!isStuck && clock.unixMs() > at + WARNING_MS_MAX)) return []
  const what = message.replace(/^The |\.$/g, '')
  return [FINDINGS[isStuck ? 'update-stuck' : 'update-failed']({ project: name, what, fix })]
}

function newerFindings(
  context: Context,
  record: ProjectRecord,
  network: NetworkUpdates,
): Finding[] {
  const { name, updates: { check, rejected } = {} } = record
  const { images, system } = newerOf(context, record, network)
  if (record.guarded || (images.length === 0 && !system)) return []
  const remarkOn = (service: string): string => {
    if (check?.failed?.includes(service)) return ' (which has failed)'
    return check?.excluded?.includes(service) ? ' (which a label excludes)' : ''
  }
  const hasSystemFailed = rejected?.includes(network.newestSystem?.packages ?? '') === true
  const parts = [
    { part: 'images', isNewer: images.length > 0, isLeft: images.some(remarkOn) },
    { part: 'system', isNewer: system, isLeft: hasSystemFailed },
  ] as const
  const newer = parts.filter(({ isNewer }) => isNewer)
  const texts = {
    images: `there are newer images of ${listed(images.map((one) => one + remarkOn(one)))}`,
    system:
      newerSystemText(isSecurityUpdate(context, name, network)) +
      (hasSystemFailed ? ' (which have failed)' : ''),
  }
  const manual = newer.filter(({ part, isLeft }) => isLeft || !windowIn(record, network, part))
  const only = manual.length === 1 ? ` --only ${manual[0]?.part}` : ''
  const fix = manual.length > 0 ? `mycelium update ${name}${only}` : 'wait for its scheduled update'
  const what = newer.map(({ part }) => texts[part]).join(', and ')
  return [FINDINGS['update-available']({ project: name, what, fix })]
}

function newerOf(
  context: Context,
  { name, updates }: ProjectRecord,
  { newestSystem, systemCheck }: NetworkUpdates,
): Pick<Updates, 'images' | 'system'> {
  const newest = recent(context, systemCheck) && newestSystem
  const { packages, checkedAt = 0, isOld = false } = context.vmSystems.peek(name) ?? {}
  // Earlier releases, clones and restores record no packages, so only the age of those tells.
  const differs = packages === undefined ? isOld : packages !== newest?.packages
  const system = newest !== undefined && differs && checkedAt < newest.at
  return { images: [...(recent(context, updates?.check)?.newer ?? [])], system }
}

/** Returns whether a project's newer system has a security update, if that is known. */
export function isSecurityUpdate(
  { vmSystems }: Context,
  name: string,
  { security, newestSystem }: NetworkUpdates,
): boolean | undefined {
  const { checkedAt = 0 } = vmSystems.peek(name) ?? {}
  return hasSecurityUpdate(security, { checkedAt, foundAt: newestSystem?.at ?? 0 })
}

function recent<Answer extends { readonly at: number }>(
  { clock }: Context,
  answer: Answer | undefined,
): Answer | undefined {
  return answer && clock.unixMs() < answer.at + ANSWER_MS_MAX ? answer : undefined
}

function windowIn(record: ProjectRecord, network: NetworkUpdates, part: Part): string | undefined {
  const window = windowOf(part, { own: record.updates?.schedule, network: network.schedule })
  return window && windowText(window)
}
