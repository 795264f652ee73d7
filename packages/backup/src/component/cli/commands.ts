/** The command line of snapshots and backups. Its actions are loaded when one of them runs. */
import {
  type Act,
  addNodeOptions,
  asRaw,
  commandAction,
  integer,
  internalOf,
  lazyActions,
  plainCommands,
  serveUntilEnd,
  yesOption,
} from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import type { BridgeRecovery } from '../bridge-target.ts'
import { BACKUP_COMMANDS, type BackupOverview } from '../commands.ts'
import { SILENCE_MS_MAX } from '../constants.ts'

const NAME = ['<name>', 'project, VM or volume'] as const
const NAMES = ['[names...]', 'only these projects, VMs or volumes'] as const
const URL = [
  '<url>',
  'a directory, s3://BUCKET/PATH?endpoint=URL, davs://HOST/DIRECTORY or bridge:BRIDGE/EXPORT',
] as const

const STREAMED = { silenceMs: () => SILENCE_MS_MAX }

const loadSnapshots = () => import('./snapshot-actions.ts')
const loadBackups = () => import('./backup-actions.ts')

export function addBackupCommands(program: Command, act: Act, joinBridge?: BridgeRecovery): void {
  addSnapshots(program, act)
  addBackup(program, act)
  addRestore(program, act, joinBridge)
  addWorker(program, act)
}

const summaryOf = (name: keyof typeof BACKUP_COMMANDS): string => BACKUP_COMMANDS[name].summary

const define = (command: Command, action: ReturnType<Act>, description: string): Command =>
  addNodeOptions(command.description(description)).action(action)

/** Declares a command that prints the overview, and fails with one of these problems. */
const reporting = (isFatal: (problem: string) => boolean) => ({
  loadLines: async () => (await loadBackups()).overviewLines,
  isFailure: ({ problems }: BackupOverview) => problems.some(({ name }) => isFatal(name)),
})

function addSnapshots(program: Command, act: Act): void {
  const run = lazyActions(act, loadSnapshots)
  const snapshot = program.command('snapshot').description('Take, list and remove snapshots')
  define(snapshot.command('take', { isDefault: true }), run('take'), summaryOf('snapshot.take'))
    .argument('[name]', 'project, VM or volume; without one, all snapshots are listed')
    .argument('[snapshot]', 'name of the snapshot (default: its time)')
  const add = plainCommands(snapshot, act, BACKUP_COMMANDS)
  add('snapshot.list', {
    alias: 'ls',
    arguments: { name: ['[name]', NAME[1]] },
    loadLines: async () => (await loadSnapshots()).snapshotLines,
  })
  add('snapshot.remove', {
    alias: 'rm',
    arguments: { name: NAME, snapshot: ['<snapshot>', 'name of the snapshot'] },
    value: (_, input) => input,
    sentence: (_, input) => `The snapshot ${input.snapshot} of ${input.name} is removed.`,
  })
  const addToProgram = plainCommands(program, act, BACKUP_COMMANDS)
  addToProgram('snapshot.clone', {
    ...STREAMED,
    arguments: { name: NAME, as: ['<new-name>', 'name of the copy'] },
    input: ({ from, ...names }: { name: string; as: string; from?: string }) => ({
      ...names,
      snapshot: from,
    }),
    loadLines: async () => (await loadSnapshots()).cloneLines,
  }).option('--from <snapshot>', 'copy this snapshot (default: the present state)')
  const rollback = 'Undo the last deploy or update, or return to a snapshot'
  define(program.command('rollback'), run('rollback'), rollback)
    .argument(...NAME)
    .option('--to <snapshot>', 'return to this snapshot')
    .option('--keep-data', "return only a project's Compose file, its files and its images")
    .option('--plan', 'only say what it would undo')
    .addOption(yesOption('do not ask'))
}

function addBackup(program: Command, act: Act): void {
  const backup = program.command('backup').description('Back everything up, and see that it works')
  const run = lazyActions(act, loadBackups)
  const add = plainCommands(backup, act, BACKUP_COMMANDS)
  add('backup.show', { ...reporting(() => true), isDefault: true })
  const [periods, days] = [integer(0, 10_000), integer(1, 10_000)]
  withSecrets(
    define(backup.command('to'), run('to'), summaryOf('backup.to')),
    'use the passphrase in this file (default: generate one)',
  )
    .argument(...URL)
    .option('--at <time>', 'time of day of the nightly run (default: 03:00)')
    .option('--time-zone <zone>', "its time zone (default: this machine's)")
    .option('--keep-days <count>', 'keep the last backup of this many days (default: 7)', periods)
    .option('--keep-weeks <count>', 'keep that of this many weeks (default: 4)', periods)
    .option('--keep-months <count>', 'keep that of this many months (default: 6)', periods)
    .option('--test-days <count>', 'days between tests (default: 7; remote: 90)', days)
    .option('--check-days <count>', 'days to read all data once (default: 30; remote: 90)', days)
    .option('--limit <size>', 'upload at most this much a second, such as 2m; 0 for no limit')
  const job = { ...STREAMED, arguments: { names: NAMES } }
  add('backup.run', { ...job, ...reporting((name) => name === 'backup-failed') })
  const untested = ['backup-test-failed', 'backup-untested']
  add('backup.test', { ...job, ...reporting((name) => untested.includes(name)) })
  define(backup.command('check'), run('check'), summaryOf('backup.check'))
    .option('--repair', 'drop damaged data, and back up again')
    .addOption(yesOption('do not ask'))
  const list = add('backup.list', {
    alias: 'ls',
    arguments: { name: ['[name]', NAME[1]] },
    loadInput: async () => (await loadBackups()).readSource,
    loadLines: async () => (await loadBackups()).backupLines,
  })
  withSource(list)
  const listFiles = lazyActions(act, () => import('./files.ts'))('listFiles')
  withChoice(define(backup.command('files'), listFiles, "List the files in a project's backup"))
    .argument('<project>', 'project name')
    .argument('[path]', 'VOLUME/PATH, or ./PATH in the project directory')
  define(backup.command('remove').alias('rm'), run('removeBackups'), summaryOf('backup.remove'))
    .argument(...NAME)
    .option('--id <id>', 'delete only the backup with this id')
    .addOption(yesOption('do not ask'))
  define(backup.command('prune'), run('prune'), summaryOf('backup.prune'))
    .option('--plan', 'only say what it would delete')
    .addOption(yesOption('do not ask'))
  const pausing = (isPaused: boolean) => ({
    ...reporting(() => false),
    input: () => ({ isPaused }),
  })
  add('backup.pause', { ...pausing(true), description: 'Stop the nightly backups' })
  add('backup.pause', {
    ...pausing(false),
    word: 'resume',
    description: 'Resume the nightly backups',
  })
  add('backup.passphrase', { lines: ({ passphrase }) => asRaw([passphrase]) })
  define(backup.command('off'), run('off'), summaryOf('backup.off')).addOption(
    yesOption('do not ask'),
  )
}

function addRestore(program: Command, act: Act, joinBridge: BridgeRecovery | undefined): void {
  const restore = lazyActions(act, loadBackups)('restore')
  const recover = commandAction(act, async (options, context, [url = '']) =>
    (await import('./recover.ts')).recover(url, { ...options, joinBridge }, context),
  )
  const description = 'Restore a project, VM, volume or file from a backup'
  withChoice(define(program.command('restore'), restore, description))
    .argument(...NAME)
    .option('--as <name>', 'restore it as a copy with this name')
    .addOption(
      new Option('--file <path>', 'restore only VOLUME/PATH or ./PATH of a project').conflicts(
        'as',
      ),
    )
    .option('--to <path>', 'where --file puts it on this machine (default: its name)')
  withSecrets(
    define(program.command('recover'), recover, 'Bring a lost network back from its backups'),
    'read the passphrase from this file (default: prompt)',
  )
    .argument(...URL)
    .option('--at <time>', 'use the backups up to this date or time (default: the newest)')
    .option('--token-file <file>', 'read the token of a bridge from this file (default: prompt)')
    .option('--force', 'go on although a machine answers at the address of a former node')
}

function withSecrets(command: Command, passphrase: string): Command {
  return command
    .option('--passphrase-file <file>', passphrase)
    .option(
      '--login-file <file>',
      'read USER:PASSWORD of S3 or WebDAV from this file (default: prompt)',
    )
    .addOption(new Option('--anonymous', 'connect without credentials').conflicts('loginFile'))
}

function withSource(command: Command): Command {
  command.option('--from <url>', "use this repository instead of the network's own")
  return withSecrets(command, 'read the passphrase of --from from this file (default: prompt)')
}

function withChoice(command: Command): Command {
  return withSource(command).option(
    '--at <time>',
    'the newest backup up to this date or time, or the one with this id',
  )
}

/** Adds `mycelium internal backup-worker`: the process that a daemon starts for a repository. */
function addWorker(program: Command, act: Act): void {
  internalOf(program)
    .command('backup-worker')
    .action(
      commandAction(act, async () => {
        // It ends when its daemon closes the connection, so that it can still remove its lock.
        const ended = serveUntilEnd({ isDetached: true })
        await (await import('../worker/worker.ts')).runWorker(ended)
      }),
    )
}
