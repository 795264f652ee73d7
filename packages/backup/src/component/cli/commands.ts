/** The command line of snapshots and backups. Its actions are loaded when one of them runs. */
import {
  type Act,
  addDefaultCommand,
  addNodeOptions,
  integer,
  internalOf,
  plainCommands,
  serveUntilEnd,
  yesOption,
} from '@mycelium/component/cli'
import { EXIT_OK } from '@mycelium/component'
import { type Command, Option } from 'commander'
import type { BridgeRecovery } from '../bridge-target.ts'
import { BACKUP_COMMANDS } from '../commands.ts'
import type { ACTIONS } from './actions.ts'
import type { Options } from './client.ts'

const NAME = ['<name>', 'project, VM or volume'] as const
const NAMES = ['[names...]', 'only these projects, VMs or volumes'] as const
const URL = [
  '<url>',
  'a directory, s3://BUCKET/PATH?endpoint=URL, davs://HOST/DIRECTORY or bridge:BRIDGE/EXPORT',
] as const

type Define = (command: Command, action: keyof typeof ACTIONS, description: string) => Command

export function addBackupCommands(program: Command, act: Act, joinBridge?: BridgeRecovery): void {
  const define: Define = (command, action, description) =>
    addNodeOptions(command.description(description)).action(
      act(async (options: Options, context) => {
        const { ACTIONS } = await import('./actions.ts')
        return await ACTIONS[action](command.args, options, context, joinBridge)
      }),
    )
  addSnapshots(program, act, define)
  addBackup(program, define)
  addRestore(program, define)
  addWorker(program, act)
}

const summaryOf = (name: keyof typeof BACKUP_COMMANDS): string => BACKUP_COMMANDS[name].summary

function addSnapshots(program: Command, act: Act, define: Define): void {
  const snapshot = program.command('snapshot').description('Take, list and remove snapshots')
  define(snapshot.command('take', { isDefault: true }), 'take', summaryOf('snapshot.take'))
    .argument('[name]', 'project, VM or volume; without one, all snapshots are listed')
    .argument('[snapshot]', 'name of the snapshot (default: its time)')
  define(snapshot.command('list').alias('ls'), 'snapshots', summaryOf('snapshot.list')).argument(
    '[name]',
    NAME[1],
  )
  const add = plainCommands(snapshot, act, BACKUP_COMMANDS)
  add('snapshot.remove', {
    alias: 'rm',
    arguments: { name: NAME, snapshot: ['<snapshot>', 'name of the snapshot'] },
    value: (_, input) => input,
    sentence: (_, input) => `The snapshot ${input.snapshot} of ${input.name} is removed.`,
  })
  define(program.command('clone'), 'clone', summaryOf('snapshot.clone'))
    .argument(...NAME)
    .argument('<new-name>', 'name of the copy')
    .option('--from <snapshot>', 'copy this snapshot (default: the present state)')
  define(
    program.command('rollback'),
    'rollback',
    'Undo the last deploy or update, or return to a snapshot',
  )
    .argument(...NAME)
    .option('--to <snapshot>', 'return to this snapshot')
    .option('--keep-data', "return only a project's Compose file, its files and its images")
    .option('--plan', 'only say what it would undo')
    .addOption(yesOption('do not ask'))
}

function addBackup(program: Command, define: Define): void {
  const backup = program.command('backup').description('Back everything up, and see that it works')
  define(addDefaultCommand(backup, 'show'), 'show', summaryOf('backup.show'))
  const [periods, days] = [integer(0, 10_000), integer(1, 10_000)]
  withSecrets(
    define(backup.command('to'), 'to', summaryOf('backup.to')),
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
  define(backup.command('run'), 'run', summaryOf('backup.run')).argument(...NAMES)
  define(backup.command('test'), 'test', summaryOf('backup.test')).argument(...NAMES)
  define(backup.command('check'), 'check', summaryOf('backup.check'))
    .option('--repair', 'drop damaged data, and back up again')
    .addOption(yesOption('do not ask'))
  withSource(
    define(backup.command('list').alias('ls'), 'backups', summaryOf('backup.list')),
  ).argument('[name]', NAME[1])
  withChoice(define(backup.command('files'), 'files', "List the files in a project's backup"))
    .argument('<project>', 'project name')
    .argument('[path]', 'VOLUME/PATH, or ./PATH in the project directory')
  define(backup.command('remove').alias('rm'), 'removeBackups', summaryOf('backup.remove'))
    .argument(...NAME)
    .option('--id <id>', 'delete only the backup with this id')
    .addOption(yesOption('do not ask'))
  define(backup.command('prune'), 'prune', summaryOf('backup.prune'))
    .option('--plan', 'only say what it would delete')
    .addOption(yesOption('do not ask'))
  define(backup.command('pause'), 'pause', 'Stop the nightly backups')
  define(backup.command('resume'), 'resume', 'Resume the nightly backups')
  define(backup.command('passphrase'), 'passphrase', summaryOf('backup.passphrase'))
  define(backup.command('off'), 'off', summaryOf('backup.off')).addOption(yesOption('do not ask'))
}

function addRestore(program: Command, define: Define): void {
  withChoice(
    define(
      program.command('restore'),
      'restore',
      'Restore a project, VM, volume or file from a backup',
    ),
  )
    .argument(...NAME)
    .option('--as <name>', 'restore it as a copy with this name')
    .addOption(
      new Option('--file <path>', 'restore only VOLUME/PATH or ./PATH of a project').conflicts(
        'as',
      ),
    )
    .option('--to <path>', 'where --file puts it on this machine (default: its name)')
  withSecrets(
    define(program.command('recover'), 'recover', 'Bring a lost network back from its backups'),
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
    .exitOverride()
    .action(
      act(async () => {
        // It ends when its daemon closes the connection, so that it can still remove its lock.
        const ended = serveUntilEnd({ isDetached: true })
        await (await import('../worker/worker.ts')).runWorker(ended)
        return EXIT_OK
      }),
    )
}
