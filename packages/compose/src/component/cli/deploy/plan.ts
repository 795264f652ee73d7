/** Makes the plan for a project that has been read, on the command line or in the daemon. */
import { availableParallelism } from 'node:os'
import { UsageError } from '@mycelium/component'
import { ignoredDelay } from '@mycelium/vms/core'
import { settleHostDirectories } from '../../../core/apply/host-directories.ts'
import {
  HOST_MODE_OFFER,
  lanDeviceEffects,
  lanDeviceWarnings,
  usesLanCard,
} from '../../../core/model/lan-device.ts'
import type { ProjectSource } from '../../../core/model/project-source.ts'
import { healthCheckLines, uncheckedLines } from './health-check-costs.ts'
import { findingLine } from '../../../core/model/outline.ts'
import { reachWarnings } from '../../../core/read/reach.ts'
import {
  type GuestSettings,
  guessedNamesOf,
  memoryWarningsOf,
  preferDisk,
  selectModel,
  type Selection,
  whyNotMemory,
  type Workload,
  workloadsOf,
} from '../../../core/read/select-model.ts'
import { lostVolumeWarnings } from '../../../core/apply/volume-changes.ts'
import type { ReadProject } from '../../../read/read-project.ts'
import type { ProjectSettings, Result } from '../../commands.ts'
import { dataLines } from '../data-lines.ts'
import { httpsLines } from './https.ts'
import { choiceLines, counted, rows, summaryLines, summaryOf } from './lines.ts'
import { shareLines } from './shares.ts'
import { planOnHosts } from './plan-on-hosts.ts'

interface PlanInit {
  readonly wishes: ProjectSettings
  readonly askNode: (defaults: GuestSettings) => Promise<Result<'project.plan'>>
  /** True as with `--plan`, which shows the other failover modes and needs no node. */
  readonly isOnlyPlan: boolean
  /** The option that sets the guest's memory. @default `--memory` */
  readonly memoryFlag?: string | undefined
  /** Where the user has described the services. @default `compose` */
  readonly origin?: 'run' | 'compose'
}

export interface Plan {
  /** The node's plan. Undefined if no node runs here. */
  readonly found: Result<'project.plan'> | undefined
  readonly defaults: GuestSettings
  /** The plan for programs. */
  readonly facts: object
  /** The plan for people, without its warnings. */
  readonly lines: readonly string[]
  readonly warnings: readonly string[]
}

export async function makePlan(
  { source, findings }: ReadProject,
  { wishes, askNode, isOnlyPlan, memoryFlag = '--memory', origin = 'compose' }: PlanInit,
): Promise<Plan> {
  const { memoryMebibytes: wanted } = wishes
  const [summary, workloads] = [summaryOf(source), workloadsOf(source.model)]
  const selected = selectModel(workloads, { ...summary, cpus: availableParallelism() })
  const hosted = await planOnHosts(selected, askNode, !isOnlyPlan)
  const { defaults, found } = hosted
  const { isNew, changes = [] } = found ?? {}
  if (isNew !== false) checkNoDataIsLeft(source)
  const memoryFloorMebibytes = found
    ? found.settings.memoryFloorMebibytes
    : (wanted ?? defaults.memoryFloorMebibytes)
  const settings = { ...defaults, ...given(found?.settings ?? wishes), memoryFloorMebibytes }
  const selection = isNew === false ? advised(selected, found) : hosted.selection
  checkMaxDelay(settings, selection)
  if (wishes.lanDevice && !settings.lanDevice)
    throw new UsageError('the daemon lacks --lan-device', { remedy: 'restart it to update it' })
  const isSized = !wanted && settings.memoryMebibytes === selection.memoryMebibytes
  const guess = { names: isSized ? guessedNamesOf(workloads) : [], flag: memoryFlag }
  const isOutgrown =
    !wanted && changes.length > 0 && selection.memoryMebibytes > settings.memoryMebibytes
  const warnings = [
    ...sourceWarnings({ source, findings }, settings, origin),
    ...checkSize(workloads, settings),
    ...(settings.survive === 'restart' ? lostVolumeWarnings(source.model) : []),
    // The first deploy has said why, and the verdict still does.
    ...(found?.warnings ?? []).map((one) =>
      isNew ? one : one.replace(/^(the guest is emulated[^.]*)\..*/, '$1'),
    ),
    ...(isOutgrown
      ? [`its guest keeps its size; a new one would get ${selection.memoryMebibytes} MiB`]
      : []),
    ...(found?.noWayOut ? [found.noWayOut] : []),
    ...ignoredDelay(wishes, settings),
  ]
  const lines = [
    ...summaryLines(summary, isNew === false && changes.length === 0 ? ['none'] : changes),
    ...httpsLines(source),
    ...rows('LAN device', settings.lanDevice ? lanDeviceEffects(source.model) : []),
    ...dataLines(source, isNew !== false),
    ...shareLines(source, settings.survive),
    ...rows('health', [...healthCheckLines(source.model, settings), ...uncheckedLines(source)]),
    ...choiceLines(selection, settings, isOnlyPlan ? 'all' : 'chosen', guess, found),
  ]
  const facts = {
    ...summary,
    https: source.https,
    ...settings,
    isMemoryGuessed: guess.names.length > 0,
    selection,
    link: found?.link,
    siteDelay: found?.siteDelay,
  }
  return { found, defaults, facts, lines, warnings }
}

function sourceWarnings(
  { source, findings }: Pick<ReadProject, 'source' | 'findings'>,
  { lanDevice }: ProjectSettings,
  origin: 'run' | 'compose',
): string[] {
  if (!lanDevice) return [...findings.map(findingLine), ...reachWarnings(source, origin)]
  return [
    ...findings.filter(({ message }) => message !== HOST_MODE_OFFER).map(findingLine),
    ...(usesLanCard(source.model) ? [] : reachWarnings(source, origin)),
    ...lanDeviceWarnings(source),
  ]
}

/** Adapts the advice for an existing project to its hosts. */
function advised(selection: Selection, found: Plan['found']): Selection {
  const cost = whyNotMemory(found)
  return cost === undefined ? selection : preferDisk(selection, cost).selection
}

export type Given = { [Key in keyof ProjectSettings]?: NonNullable<ProjectSettings[Key]> }

export function given(settings: ProjectSettings): Given {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined))
}

function checkMaxDelay({ survive, maxDelayMs }: ProjectSettings, selection: Selection): void {
  if (survive === 'memory' || !maxDelayMs) return
  const why = selection.survive === 'disk' ? ` (${selection.why})` : ''
  throw new UsageError(`with --survive ${survive} no response waits for a standby${why}`, {
    remedy: 'leave out --max-delay, or give --survive memory',
  })
}

/** Refuses before a guest is created. For an existing one, only its engine knows what it has. */
function checkNoDataIsLeft({ hostDirectories = [] }: ProjectSource): void {
  settleHostDirectories(hostDirectories, [])
}

/** Checks the workloads against the guest's size, and returns warnings. */
function checkSize(
  workloads: readonly Workload[],
  { cpus, memoryMebibytes }: GuestSettings,
): string[] {
  return workloads.flatMap((wanted) => {
    const { name } = wanted
    // The engine would refuse to create this container.
    if (wanted.cpus > cpus) {
      throw new UsageError(`${name} wants more than the guest's ${counted(cpus, 'CPU')}`, {
        remedy: `give --cpus ${Math.ceil(wanted.cpus)}`,
      })
    }
    return memoryWarningsOf(wanted, memoryMebibytes)
  })
}
