import {
  type AddCommand,
  addNodeOptions,
  addPlaceOptions,
  integer,
  lazyActions,
  plainCommands,
  printVerbatim,
  yesOption,
} from '@mycelium/component/cli'
import { Option } from 'commander'
import { type CommandResult, STATE_COMMANDS } from '../commands.ts'
import { checkArguments } from './key-text.ts'
import { addGet } from './kv-get.ts'

const load = () => import('./kv-actions.ts')

/** The output of the commands that send a transaction. */
const CHANGE = {
  sentence: ({ succeeded, revision }: CommandResult<'kv.txn'>) =>
    succeeded ? `revision ${revision}` : 'the comparison failed',
  isFailure: ({ succeeded }: CommandResult<'kv.txn'>) => !succeeded,
}

/** Adds `mycelium kv get|put|del|watch|txn|backup|restore|compare`. */
export const addKv: AddCommand = (program, act) => {
  const kv = printVerbatim(program.command('kv')).description(
    'Read and write keys in the shared state',
  )
  kv.hook('preAction', (_, command) => {
    checkArguments(command)
  })
  addGet(kv, act)
  const add = plainCommands(kv, act, STATE_COMMANDS)
  add('kv.txn', {
    ...CHANGE,
    word: 'put',
    description: "Set a key's value",
    arguments: {
      key: ['<key>', 'key to set'],
      value: ['[value]', 'new value, unless --file is given'],
    },
    options: [['--file <file>', 'read the value from this file; - for standard input']],
    loadInput: async () => (await load()).putKey,
  })
  add('kv.txn', {
    ...CHANGE,
    word: 'del',
    description: 'Delete a key, or all keys with a prefix',
    arguments: { key: ['<key>', 'key, or key prefix with --prefix'] },
    options: [['--prefix', 'delete all keys with this prefix']],
    loadInput: async () => (await load()).deleteKeys,
  })
  const watch = kv
    .command('watch')
    .description('Print changes to keys with a prefix until Ctrl-C')
    .argument('[prefix]', 'key prefix (default: all keys)', '')
    .option(
      '--from <revision>',
      'also print past changes, starting from this revision',
      integer(1, Number.MAX_SAFE_INTEGER),
    )
  addNodeOptions(watch).action(lazyActions(act, load)('watchKeys'))
  const help = 'read the transaction from this JSON file; - for standard input'
  add('kv.txn', {
    ...CHANGE,
    description: 'Compare and change several keys atomically',
    options: [new Option('--file <file>', help).makeOptionMandatory()],
    loadInput: async () => (await load()).readTransaction,
  })
  addBackup(kv, act)
}

const addBackup: AddCommand = (kv, act) => {
  const run = lazyActions(act, load)
  const backup = kv
    .command('backup')
    .description('Write the whole shared state to a file')
    .argument('<file>', 'file to write; must not exist')
  addNodeOptions(backup).action(run('backUpState'))
  const restore = kv
    .command('restore')
    .description('Restore the shared state on this node after permanent quorum loss')
    .argument('[file]', 'file written by "kv backup"')
    .addOption(
      new Option('--from-disk', "restore from this node's own replica instead of a backup"),
    )
    .addOption(
      yesOption('confirm that the other voters are lost, and discard writes that only they had'),
    )
  addPlaceOptions(restore).action(run('restoreState'))
  const compare = kv
    .command('compare')
    .description('Show which replicas had a newer state than a restore would keep')
    .argument('[file]', `file written by "kv backup"; by default, this node's own replica`)
  addPlaceOptions(compare).action(run('compareState'))
}
