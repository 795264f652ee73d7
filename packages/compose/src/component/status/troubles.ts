/** Gathers the facts from which the troubles of a project follow. */
import type { Finding } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { offeredDelay } from '@mycelium/vms'
import { isOptional, portIn } from '../../core/status/client-view.ts'
import { valueAt } from '../../core/model/outline.ts'
import { listed, type ProjectFacts, type Trouble, troublesOf } from '../../core/status/troubles.ts'
import type { Context, Lan, Vm } from '../context.ts'
import { FINDINGS } from '../findings.ts'
import { offeredHealth, offeredSigns, offeredUnanswered, offeredUnprobed } from './health-offers.ts'
import { hasRoute, siteOf } from '../https/sites.ts'
import { isBeingChanged } from '../project-lock.ts'
import type { ProjectRecord } from '../store.ts'

/** For how long the state of a project's services is put down to its last change. */
const RECENT_MS_MAX = 3_600_000

/** Returns what a project's watcher, prober and host have published. It asks nobody. */
export function offeredFacts({ directory }: Context, record: ProjectRecord): ProjectFacts {
  const { name, previous, pending } = record
  return {
    name,
    hasEarlierVersion: (pending ?? previous) !== undefined,
    hasFailedChange: mayGoBack(record),
    isUnderway: (record.underway ?? record.guarded) !== undefined,
    conditions: offeredHealth(directory, name),
    outOfMemory: offeredSigns(directory, name)?.outOfMemory,
    shortages: offeredSigns(directory, name)?.shortages,
    unmeasured: offeredSigns(directory, name)?.unmeasured,
    unanswered: offeredUnanswered(directory, name),
    delay: offeredDelay(directory, name),
  }
}

/** Reports the ports and names of a running project whose state no probe vouches for. */
export function probeFindings(
  { directory }: Context,
  record: ProjectRecord,
  conditions: ProjectFacts['conditions'] = offeredHealth(directory, record.name),
): Finding[] {
  const { name: project, unused = [], optionalPorts } = record
  if (conditions === undefined) return []
  // The port may be that of a service which its owner has stopped.
  const isPartlyStopped = Object.values(conditions).includes('stopped')
  const missed = isPartlyStopped ? [] : unused.filter((one) => !isOptional(one, optionalPorts))
  const numbers = missed.flatMap((label) => portIn(label) ?? []).join()
  return [
    ...listed('', missed).map((ports) => FINDINGS['port-unused']({ project, ports, numbers })),
    ...listed('', offeredUnprobed(directory, project)).map((targets) =>
      FINDINGS.unprobed({ project, targets }),
    ),
  ]
}

/** True if the last deploy or update has failed, and has left a complete version behind. */
export function mayGoBack({ underway, hasFailedChange, stage, pending }: ProjectRecord): boolean {
  const isLeft = stage === 'deploying' && valueAt(pending, 'deployment.stage') === 'deployed'
  return underway === undefined && (hasFailedChange === true || isLeft)
}

export function hasJustChanged({ clock }: Context, { ending }: ProjectRecord): boolean {
  return ending !== undefined && clock.unixMs() < ending.at + RECENT_MS_MAX
}

export function isInFirstDeploy({ stage, underway, pending, previous }: ProjectRecord): boolean {
  const isVerifying = underway?.kind === 'deploy' && underway.step === 'applied'
  const isDeploying = stage === 'new' || stage === 'deploying' || isVerifying
  return isDeploying && (pending ?? previous ?? underway?.former) === undefined
}

/** What `ps` and the verdict say if {@link isBeingCreated}. */
export const BEING_CREATED = 'its first deploy is under way'

/** True while a command or the network works on a project's first deploy. */
export async function isBeingCreated(
  context: Context,
  record: ProjectRecord,
  options: AbortOptions,
): Promise<boolean> {
  const isBegun = isInFirstDeploy(record) && record.underway?.kind === 'deploy'
  return isBegun && (await isBeingChanged(context, record.name, options))
}

interface Known {
  readonly record: ProjectRecord
  readonly vm: Vm | undefined
  /** It is needed only for a project with HTTPS. */
  readonly lan: Lan | undefined
  /** What the guest has just said, in place of what was published. */
  readonly fresh?: Pick<ProjectFacts, 'conditions' | 'shortages'>
}

/** Returns the troubles of a project. It has none unless its guest runs. */
export async function findTroubles(
  context: Context,
  { record, vm, lan, fresh }: Known,
  options: AbortOptions,
): Promise<Trouble[]> {
  if (vm?.state !== 'running') return []
  const isUnfinished = record.stage === 'deploying' || record.pending !== undefined
  const { unstarted = [] } = (isUnfinished && offeredSigns(context.directory, record.name)) || {}
  const isUnpublished = lan !== undefined && siteOf(record) !== undefined && !hasRoute(record, lan)
  const facts = {
    ...offeredFacts(context, record),
    ...(fresh && { ...fresh, unmeasured: undefined }),
  }
  // A command passes through each of these states.
  const mayBePassing =
    unstarted.length > 0 ||
    isUnpublished ||
    Object.values(facts.conditions ?? {}).includes('failed')
  const isLocked = mayBePassing && (await isBeingChanged(context, record.name, options))
  return troublesOf({
    ...facts,
    ...(isLocked ? { isUnderway: true } : { unstarted, isUnpublished }),
    diskMebibytes: vm.diskMebibytes,
    node: vm.node,
    protectedBy: vm.protectedBy,
  })
}
