/** Describes the state of the backups, for `mycelium backup`, `status` and the metrics. */
import type { Finding, Metric } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { intervalsOf } from './schedule.ts'
import type { BackupOverview } from './commands.ts'
import { NETWORK_KEY } from './constants.ts'
import type { Context } from './context.ts'
import { scratchNotes } from './create.ts'
import { FINDINGS } from './findings.ts'
import { hasDisk, idOf, keyOf } from './manifest.ts'
import { policyFindings } from './policies.ts'
import { pauseProblems, problemsOf, repositoryProblems } from './problems.ts'
import { ACTIVITY_INTERVAL_MS } from './run/run.ts'
import { isExposed } from './secret.ts'
import type { Item, Target } from './store.ts'
import { listSubjects } from './subjects.ts'

/** Something that has a disk. Without `id`, any record of its key is taken to be about it. */
interface Listed {
  readonly key: string
  readonly id?: string
  readonly note?: string | undefined
}

async function listDisks(context: Context, options: AbortOptions): Promise<Listed[]> {
  const disks = (await listSubjects(context, options)).filter(hasDisk)
  return disks.map((one) => ({ key: keyOf(one), id: idOf(one), note: scratchNotes(one)[0] }))
}

/** What the overview and the findings are made from. */
export interface BackupRecords {
  readonly target: Target | undefined
  readonly items: readonly Item[]
  readonly disks: readonly Listed[]
}

type Viewer = Pick<Context, 'clock' | 'membership' | 'trust'>

export async function readOverview(
  context: Context,
  options: AbortOptions,
): Promise<BackupOverview> {
  return overviewOf(context, await readRecords(context, options))
}

export async function readRecords(context: Context, options: AbortOptions): Promise<BackupRecords> {
  const { store } = context
  const [target, disks] = await Promise.all([
    store.findTarget(options),
    listDisks(context, options),
  ])
  const items = target ? await store.items(target, options) : []
  return { target, items, disks }
}

/** Returns what is known of each disk, and last of the network itself. */
function entriesOf({ items, disks }: BackupRecords) {
  return [...disks, { key: NETWORK_KEY }].map(({ key, id, note }: Listed) => {
    const item = items.find((one) => one.key === key && (id ?? one.subjectId) === one.subjectId)
    return { ...(item as Partial<Item>), key, note }
  })
}

const isRunning = ({ activity }: Partial<Item>, now: number): boolean =>
  activity !== undefined && now < activity.time + 3 * ACTIVITY_INTERVAL_MS

export function findingsOf(context: Viewer, records: BackupRecords): Finding[] {
  const { target } = records
  if (target === undefined) return []
  const now = context.clock.unixMs()
  const all = entriesOf(records)
  const network = all.at(-1)!
  const isStopped = isExposed(context, target)
  const own = all.flatMap((item) =>
    problemsOf(item.key, item, now, intervalsOf(target))
      // The run that is under way, or the failure of the whole run, explains these.
      .filter(
        ({ name }) => name !== 'backup-none' || !(isRunning(network, now) || network.saveFailure),
      )
      // A pause explains what is missing or late, but not what has failed.
      .filter(({ name }) => !(target.isPaused || isStopped) || isFailure(name, item)),
  )
  return [
    ...(isStopped ? [FINDINGS['backup-exposed']()] : []),
    ...repositoryProblems(network),
    ...(target.isPaused ? pauseProblems(target) : []),
    ...policyFindings(context, target),
    ...own,
  ]
}

export function overviewOf(context: Viewer, records: BackupRecords): BackupOverview {
  const { target, disks } = records
  if (target === undefined) return { items: disks.map(({ key: name }) => ({ name })), problems: [] }
  const all = entriesOf(records)
  const network = all.at(-1)!
  const { activity, usage } = network
  const isActive = activity !== undefined && isRunning(network, context.clock.unixMs())
  const { url, node, isPaused, at, timeZone, keep, bytesPerSecondMax } = target
  return {
    target: { url, node, isPaused, at, timeZone, keep, bytesPerSecondMax, ...intervalsOf(target) },
    items: all.map(({ key: name, saved, tested, note }) => ({
      name,
      ...(note !== undefined && { note }),
      ...(saved && { saved: { id: saved.id, time: saved.time, sentBytes: saved.sentBytes } }),
      ...(tested && { tested }),
    })),
    ...(usage && { usage }),
    ...(isActive && { activity: `${activity.node}: ${activity.line}` }),
    problems: findingsOf(context, records).map(({ name, message, fix }) => ({
      name,
      message,
      fix,
    })),
  }
}

const isFailure = (name: string, { testFailure }: Partial<Item>): boolean =>
  name.endsWith('-failed') || (name === 'backup-untested' && testFailure !== undefined)

export function backupMetrics({ items, problems }: BackupOverview): Metric[] {
  const times = (field: 'saved' | 'tested') =>
    items.map((one) => ({
      labels: { name: one.name },
      value: Math.floor((one[field]?.time ?? 0) / 1_000),
    }))
  return [
    {
      name: 'mycelium_backup_saved_timestamp_seconds',
      type: 'gauge',
      help: 'The moment that the newest backup shows, or 0',
      values: times('saved'),
    },
    {
      name: 'mycelium_backup_tested_timestamp_seconds',
      type: 'gauge',
      help: 'When a backup last passed its restore test, or 0',
      values: times('tested'),
    },
    {
      name: 'mycelium_backup_problems',
      type: 'gauge',
      help: 'Backups and tests that failed, were skipped or are late',
      values: [{ value: problems.length }],
    },
  ]
}
