import { EXIT_FAILED, UsageError } from '@mycelium/component'
import { type CommandContext, renderDuration, renderTable } from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import { parseSize, renderSize } from '@mycelium/storage/component'
import { renderMoment } from '../../core/moment.ts'
import { intervalsOf, LOCAL_INTERVALS, monthlyDownloadsOf } from '../schedule.ts'
import type { BackupOverview, Result, StoreUsage } from '../commands.ts'
import { NETWORK_KEY, NO_TARGET_FIX } from '../constants.ts'
import {
  type Action,
  agrees,
  call,
  choiceOf,
  loginOf,
  type Options,
  passphraseOf,
  sourceOf,
  targetOf,
} from './client.ts'
import { restoreFile } from './files.ts'
import { createdLines } from './snapshot-actions.ts'

export const to: Action = async (options, context, [text = '']) => {
  const { at, timeZone, keepDays: days, keepWeeks: weeks, keepMonths: months, limit } = options
  const { url } = targetOf(text)
  const bytesPerSecondMax = limit === undefined ? undefined : limit === '0' ? 0 : parseSize(limit)
  const { target } = await call('backup.show', {}, context)
  // The daemon keeps the credentials of its present target.
  const isKnown = target?.url === url && options.loginFile === undefined
  const login = isKnown ? undefined : await loginOf(text, options, context)
  const passphrase =
    options.passphraseFile === undefined ? undefined : await passphraseOf(options, context)
  const wishes = {
    at: at?.replace(/^\d:/, '0$&'),
    timeZone,
    keep: { days, weeks, months },
    bytesPerSecondMax,
    testDays: options.testDays,
    checkDays: options.checkDays,
  }
  const result = await call('backup.to', { url, login, passphrase, ...wishes }, context)
  const { overview, passphrase: generated } = result
  const isFirst =
    overview.items.every(({ saved }) => saved === undefined) && !overview.target?.isPaused
  context.result('mycelium.backup.to/1', result, () => [
    ...(generated
      ? [
          'Write this passphrase down, away from these machines. Nothing else opens the backups:',
          '',
          `  ${generated}`,
          '',
        ]
      : [
          context.typed('Keep the passphrase away from these machines: mycelium backup passphrase'),
        ]),
    scheduleLine(overview),
    ...downloadLines(overview),
    ...result.notes.map((note) => `warning: ${note}`),
    ...(isFirst
      ? [context.typed('The first backup begins now. To see its progress: mycelium backup')]
      : []),
  ])
}

export const check: Action = async (options, context) => {
  const { repair = false } = options
  const lines = [
    'A repair deletes the backups that it cannot complete. Restore what you need of them first.',
  ]
  if (repair && !(await agrees(lines, options, context))) return EXIT_FAILED
  const overview = await call('backup.check', { repair }, context)
  context.result('mycelium.backup.check/1', overview, () => overviewLines(overview, context.typed))
  if (overview.problems.some(({ name }) => name === 'backup-damaged')) return EXIT_FAILED
  context.progress('All data in the repository is intact.')
}

/** Reads the input of `backup list`. */
export async function readSource(given: Options & { name?: string }, context: CommandContext) {
  return { name: given.name, from: await sourceOf(given, context) }
}

export function backupLines({ backups, damaged }: Result<'backup.list'>): string[] {
  const rows = backups.map((one) => [one.name, renderMoment(one.time), one.id.slice(0, 8)])
  return [
    ...(rows.length === 0
      ? ['There are no backups yet.']
      : renderTable(['NAME', 'TIME', 'ID'], rows)),
    ...damaged.map((id) => `warning: the backup ${id.slice(0, 8)} cannot be read`),
  ]
}

export const removeBackups: Action = async (options, context, [name = '']) => {
  const { id } = options
  const what = id === undefined ? `all backups of ${name}` : `the backup ${id} of ${name}`
  if (!(await agrees([`This deletes ${what} for good.`], options, context))) return EXIT_FAILED
  const result = await call('backup.remove', { name, id }, context)
  context.result('mycelium.backup.remove/1', result, () => [`Deleted ${what}.`])
}

export const prune: Action = async (options, context) => {
  const plan = await call('backup.prune', { isPlan: true }, context)
  const rows = [...plan.expired, ...plan.kept]
    .toSorted((one, other) => one.name.localeCompare(other.name) || one.time - other.time)
    .map((one) => [
      ...[one.name, renderMoment(one.time), one.id.slice(0, 8)],
      plan.expired.includes(one) ? 'delete' : 'keep',
    ])
  const lines = renderTable(['NAME', 'TIME', 'ID', 'PLAN'], rows)
  if (options.plan) return context.result('mycelium.backup.prune/1', plan, () => lines)
  if (!(await agrees(lines, options, context))) return EXIT_FAILED
  const ids = plan.expired.map(({ id }) => id)
  const result = await call('backup.prune', { ids }, context)
  const { expired, usage } = result
  context.result('mycelium.backup.prune/1', result, () => [
    `Deleted ${expired.length} ${expired.length === 1 ? 'backup' : 'backups'}.`,
    ...(usage ? [usageSentence(usage)] : []),
  ])
}

export const restore: Action = async (options, context, args, command) => {
  if (options.file !== undefined) return await restoreFile(options, context, args, command)
  if (options.to !== undefined)
    throw new UsageError('--to goes with --file. For another name, give --as')
  const input = {
    name: args[0] ?? '',
    as: options.as,
    ...choiceOf(options),
    from: await sourceOf(options, context),
  }
  const result = await call('backup.restore', input, context)
  const first = `${result.name} is restored from the backup of ${renderMoment(result.backup.time)}.`
  context.result('mycelium.backup.restore/1', result, () =>
    createdLines(first, result, context.typed),
  )
}

export const off: Action = async (options, context) => {
  const lines = [
    'Nothing is backed up any more, and the network forgets the passphrase.',
    'To see it first: mycelium backup passphrase',
  ]
  if (!(await agrees(lines, options, context))) return EXIT_FAILED
  await call('backup.off', {}, context)
  context.result('mycelium.backup.off/1', {}, () => [
    'Backups are off. Those that exist stay where they are.',
  ])
}

export function overviewLines(overview: BackupOverview, typed: CommandContext['typed']): string[] {
  return renderOverview(overview).map((line) => typed(line))
}

function renderOverview(overview: BackupOverview): string[] {
  const { target, items, usage, activity, problems } = overview
  if (target === undefined) return [toDo('Nothing is backed up', NO_TARGET_FIX)]
  const ago = (time: number): string => `${renderDuration(Math.max(0, Date.now() - time))} ago`
  const rows = items.map(({ name, saved, tested }) => [
    name === NETWORK_KEY ? '(the network)' : name,
    saved ? `${ago(saved.time)}, ${renderSize(saved.sentBytes)} new` : 'not yet',
    tested ? `${ago(tested.time)}: ${tested.summary}` : 'not yet',
  ])
  return [
    scheduleLine(overview),
    ...renderTable(['NAME', 'SAVED', 'TESTED'], rows),
    ...items.flatMap(({ name, note }) => (note === undefined ? [] : `${name}: ${note}`)),
    ...(usage ? [`${usageSentence(usage)} Expired backups stay until: mycelium backup prune`] : []),
    ...(activity === undefined ? [] : [`Now on ${activity}`]),
    ...problems.flatMap(({ message, fix }) => [`warning: ${message}`, `  -> ${fix}`]),
  ]
}

const usageSentence = ({ usedBytes, sizeBytes }: StoreUsage): string =>
  `The store has ${renderSize(usedBytes)} of ${renderSize(sizeBytes)} in use.`

function scheduleLine({ target }: BackupOverview): string {
  const { url, at, timeZone, keep, bytesPerSecondMax } = target!
  const limit = bytesPerSecondMax > 0 ? `, at up to ${renderSize(bytesPerSecondMax)} a second` : ''
  const kept = `${keep.days} days, ${keep.weeks} weeks and ${keep.months} months`
  return `Backups go to ${url} at ${at} (${timeZone})${limit}, and are kept for ${kept}.`
}

function downloadLines({ target }: BackupOverview): string[] {
  // A daemon of an earlier release reports no intervals, and has the same ones for all targets.
  const { testDays, checkDays } = intervalsOf({ ...LOCAL_INTERVALS, ...target! })
  const gigabytes = Math.ceil(100 * monthlyDownloadsOf({ testDays, checkDays }))
  return [
    `Backups are tested every ${testDays} days, and checks read all data in ${checkDays} days.`,
    `On average, that downloads up to ${gigabytes} GB a month for each 100 GB of backups. ` +
      'To change it, give --test-days or --check-days.',
  ]
}
