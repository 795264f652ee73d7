/** Describes the state of the backups, for `mycelium backup`, `status` and the metrics. */
import type { Metric } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { renderSize } from '@mycelium/storage/component'
import { type Problem, problemsOf } from '../core/schedule.ts'
import type { BackupOverview } from './commands.ts'
import { NETWORK_KEY } from './constants.ts'
import type { Context } from './context.ts'
import { scratchNotes } from './create.ts'
import { FINDINGS } from './findings.ts'
import { hasDisk, idOf, keyOf } from './manifest.ts'
import { ACTIVITY_INTERVAL_MS } from './run/run.ts'
import { isExposed } from './secret.ts'
import type { Item, Target } from './store.ts'
import { listSubjects } from './subjects.ts'

type Problems = BackupOverview['problems']

export const DAMAGED = 'backup-damaged'
/** The part of a store across a bridge whose use is a problem. */
const NEARLY_FULL = 0.8

const FIXES: Readonly<Record<Problem['name'], string>> = {
  'backup-failed': 'mycelium backup run',
  'backup-none': 'mycelium backup run',
  'backup-late': 'mycelium backup run',
  'backup-test-failed': 'mycelium backup test',
  'backup-untested': 'mycelium backup test',
}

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

export async function readOverview(
  context: Context,
  options: AbortOptions,
): Promise<BackupOverview> {
  const { store } = context
  const [target, disks] = await Promise.all([
    store.findTarget(options),
    listDisks(context, options),
  ])
  const items = target ? await store.items(target, options) : []
  return overviewOf(context, { target, items, disks })
}

export function overviewOf(
  context: Pick<Context, 'clock' | 'membership'>,
  {
    target,
    items,
    disks,
  }: {
    readonly target: Target | undefined
    readonly items: readonly Item[]
    readonly disks: readonly Listed[]
  },
): BackupOverview {
  const now = context.clock.unixMs()
  if (target === undefined) return { items: disks.map(({ key: name }) => ({ name })), problems: [] }
  const all = [...disks, { key: NETWORK_KEY }].map(({ key, id, note }: Listed) => {
    const item = items.find((one) => one.key === key && (id ?? one.subjectId) === one.subjectId)
    return { ...(item as Partial<Item>), key, note }
  })
  const isStopped = isExposed(context, target)
  const { kind: _, ...exposure } = FINDINGS['backup-exposed']()
  const network = all.at(-1)!
  const { activity, usage } = network
  const isActive = activity !== undefined && now < activity.time + 3 * ACTIVITY_INTERVAL_MS
  const own = all.flatMap((item) =>
    problemsOf(item, now)
      // The run that is under way, or the failure of the whole run, explains these.
      .filter(({ name }) => name !== 'backup-none' || !(isActive || network.saveFailure))
      // A pause explains what is missing or late, but not what has failed.
      .filter(({ name }) => !(target.isPaused || isStopped) || isFailure(name, item))
      .map(({ name, message }) => ({
        name,
        message: `${item.key === NETWORK_KEY ? 'the network' : item.key} ${message}`,
        fix: item.key === NETWORK_KEY ? FIXES[name] : `${FIXES[name]} ${item.key}`,
      })),
  )
  const { url, node, isPaused, at, timeZone, keep, bytesPerSecondMax } = target
  return {
    target: { url, node, isPaused, at, timeZone, keep, bytesPerSecondMax },
    items: all.map(({ key: name, saved, tested, note }) => ({
      name,
      ...(note !== undefined && { note }),
      ...(saved && { saved: { id: saved.id, time: saved.time, sentBytes: saved.sentBytes } }),
      ...(tested && { tested }),
    })),
    ...(usage && { usage }),
    ...(isActive && { activity: `${activity.node}: ${activity.line}` }),
    problems: [
      ...(isStopped ? [exposure] : []),
      ...repositoryProblems(network),
      ...(isPaused ? pauseProblems(target) : []),
      ...own,
    ],
  }
}

const isFailure = (name: Problem['name'], { testFailure }: Partial<Item>): boolean =>
  name.endsWith('-failed') || (name === 'backup-untested' && testFailure !== undefined)

function repositoryProblems({ damage, maintenanceFailure, usage }: Partial<Item>): Problems {
  const problems: Problems = []
  if (usage && usage.usedBytes >= NEARLY_FULL * usage.sizeBytes)
    problems.push({
      name: 'backup-space',
      message:
        `the backups take ${renderSize(usage.usedBytes)} of the ` +
        `${renderSize(usage.sizeBytes)} that their host allows`,
      fix: 'ask the host for more space, or to allow deletion and then run mycelium backup prune',
    })
  if (damage)
    problems.push({
      name: DAMAGED,
      message: `the backups are damaged: ${damage}`,
      fix: 'mycelium backup check --repair',
    })
  if (maintenanceFailure) {
    const message = `old backups were not checked and deleted: ${maintenanceFailure.message}`
    problems.push({
      name: 'backup-maintenance',
      message,
      fix: 'remove the cause; the next nightly run tries again',
    })
  }
  return problems
}

function pauseProblems({ recovery }: Target): Problems {
  const complete = recovery ? 'the recovery is complete, but ' : ''
  if (!recovery?.pending.length)
    return [
      {
        name: 'backup-paused',
        message: `${complete}nothing is backed up, because backups are paused`,
        fix: 'mycelium backup resume',
      },
    ]
  return recovery.pending.map(({ key, problem }) => ({
    name: 'backup-recovering',
    message: `${key} is not recovered yet${problem === undefined ? '' : `: ${problem}`}`,
    fix:
      problem === undefined
        ? 'wait; mycelium backup shows the progress'
        : 'remove the cause, or restore it yourself and run mycelium backup resume',
  }))
}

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
