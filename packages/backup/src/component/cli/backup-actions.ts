import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import { asRaw, type CommandContext, renderDuration, renderTable } from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import { parseSize, renderSize } from '@mycelium/storage/component'
import { renderMoment } from '../../core/moment.ts'
import { intervalsOf, LOCAL_INTERVALS, monthlyDownloadsOf } from '../schedule.ts'
import type { BackupOverview, StoreUsage } from '../commands.ts'
import { NETWORK_KEY, NO_TARGET_FIX } from '../constants.ts'
import { type Action, agrees, call, loginOf, passphraseOf, sourceOf, targetOf } from './client.ts'

const to: Action = async ([text = ''], options, context) => {
  const { at, timeZone, keepDays: days, keepWeeks: weeks, keepMonths: months, limit } = options
  const { url } = targetOf(text)
  const bytesPerSecondMax = limit === undefined ? undefined : limit === '0' ? 0 : parseSize(limit)
  const { target } = await call('backup.show', {}, options, context)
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
  const result = await call('backup.to', { url, login, passphrase, ...wishes }, options, context)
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
  return EXIT_OK
}

const show: Action = async (_, options, context) =>
  report('show', await call('backup.show', {}, options, context), context)
const run: Action = async (names, options, context) =>
  report('run', await call('backup.run', { names: [...names] }, options, context), context, [
    'backup-failed',
  ])
const test: Action = async (names, options, context) =>
  report('test', await call('backup.test', { names: [...names] }, options, context), context, [
    'backup-test-failed',
    'backup-untested',
  ])
const check: Action = async (_, options, context) => {
  const { repair = false } = options
  const lines = [
    'A repair deletes the backups that it cannot complete. Restore what you need of them first.',
  ]
  if (repair && !(await agrees(lines, options, context))) return EXIT_FAILED
  const overview = await call('backup.check', { repair }, options, context)
  const exitCode = report('check', overview, context, ['backup-damaged'])
  if (exitCode === EXIT_OK) context.progress('All data in the repository is intact.')
  return exitCode
}
const pauseWith =
  (isPaused: boolean): Action =>
  async (_, options, context) =>
    report('pause', await call('backup.pause', { isPaused }, options, context), context, [])

const backups: Action = async ([name], options, context) => {
  const result = await call(
    'backup.list',
    { name, from: await sourceOf(options, context) },
    options,
    context,
  )
  const rows = result.backups.map((one) => [one.name, renderMoment(one.time), one.id.slice(0, 8)])
  context.result('mycelium.backup.list/1', result, () => [
    ...(rows.length === 0
      ? ['There are no backups yet.']
      : renderTable(['NAME', 'TIME', 'ID'], rows)),
    ...result.damaged.map((id) => `warning: the backup ${id.slice(0, 8)} cannot be read`),
  ])
  return EXIT_OK
}

const removeBackups: Action = async ([name = ''], options, context) => {
  const { id } = options
  const what = id === undefined ? `all backups of ${name}` : `the backup ${id} of ${name}`
  if (!(await agrees([`This deletes ${what} for good.`], options, context))) return EXIT_FAILED
  const result = await call('backup.remove', { name, id }, options, context)
  context.result('mycelium.backup.remove/1', result, () => [`Deleted ${what}.`])
  return EXIT_OK
}

const prune: Action = async (_, options, context) => {
  const plan = await call('backup.prune', { isPlan: true }, options, context)
  const rows = [...plan.expired, ...plan.kept]
    .toSorted((one, other) => one.name.localeCompare(other.name) || one.time - other.time)
    .map((one) => [
      ...[one.name, renderMoment(one.time), one.id.slice(0, 8)],
      plan.expired.includes(one) ? 'delete' : 'keep',
    ])
  const lines = renderTable(['NAME', 'TIME', 'ID', 'PLAN'], rows)
  if (options.plan) {
    context.result('mycelium.backup.prune/1', plan, () => lines)
    return EXIT_OK
  }
  if (!(await agrees(lines, options, context))) return EXIT_FAILED
  const ids = plan.expired.map(({ id }) => id)
  const result = await call('backup.prune', { ids }, options, context)
  const { expired, usage } = result
  context.result('mycelium.backup.prune/1', result, () => [
    `Deleted ${expired.length} ${expired.length === 1 ? 'backup' : 'backups'}.`,
    ...(usage ? [usageSentence(usage)] : []),
  ])
  return EXIT_OK
}

const passphrase: Action = async (_, options, context) => {
  const result = await call('backup.passphrase', {}, options, context)
  context.result('mycelium.backup.passphrase/1', result, () => asRaw([result.passphrase]))
  return EXIT_OK
}

const off: Action = async (_, options, context) => {
  const lines = [
    'Nothing is backed up any more, and the network forgets the passphrase.',
    'To see it first: mycelium backup passphrase',
  ]
  if (!(await agrees(lines, options, context))) return EXIT_FAILED
  await call('backup.off', {}, options, context)
  context.result('mycelium.backup.off/1', {}, () => [
    'Backups are off. Those that exist stay where they are.',
  ])
  return EXIT_OK
}

/**
 * Prints the overview, and returns the exit code.
 * @param failures - the problems for which the command fails. By default, all do.
 */
function report(
  command: string,
  overview: BackupOverview,
  context: CommandContext,
  failures?: readonly string[],
): number {
  context.result(`mycelium.backup.${command}/1`, overview, () =>
    overviewLines(overview).map((line) => context.typed(line)),
  )
  return overview.problems.some(({ name }) => failures?.includes(name) ?? true)
    ? EXIT_FAILED
    : EXIT_OK
}

function overviewLines(overview: BackupOverview): string[] {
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

export const BACKUP_ACTIONS = {
  ...{ to, show, run, test, check, backups, removeBackups, prune, passphrase, off },
  ...{ pause: pauseWith(true), resume: pauseWith(false) },
} as const
