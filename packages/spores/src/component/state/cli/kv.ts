import {
  type Action,
  type AddCommand,
  addNodeOptions,
  addPlaceOptions,
  integer,
  printVerbatim,
  yesOption,
} from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import { checkArguments } from './key-text.ts'
import type * as Actions from './kv-actions.ts'
import { addGet } from './kv-get.ts'

/** Adds `mycelium kv get|put|del|watch|txn|backup|restore|compare`. */
export const addKv: AddCommand = (program, act) => {
  const kv = printVerbatim(program.command('kv')).description(
    'Read and write keys in the shared state',
  )
  kv.hook('preAction', (_, command) => {
    checkArguments(command)
  })
  addGet(kv, act)
  const put = kv
    .command('put')
    .description("Set a key's value")
    .argument('<key>', 'key to set')
    .argument('[value]', 'new value, unless --file is given')
    .option('--file <file>', 'read the value from this file; - for standard input')
  addNodeOptions(put).action(act(lazy('putKey', put)))
  const del = kv
    .command('del')
    .description('Delete a key, or all keys with a prefix')
    .argument('<key>', 'key, or key prefix with --prefix')
    .option('--prefix', 'delete all keys with this prefix')
  addNodeOptions(del).action(act(lazy('deleteKeys', del)))
  const watch = kv
    .command('watch')
    .description('Print changes to keys with a prefix until Ctrl-C')
    .argument('[prefix]', 'key prefix (default: all keys)', '')
    .option(
      '--from <revision>',
      'also print past changes, starting from this revision',
      integer(1, Number.MAX_SAFE_INTEGER),
    )
  addNodeOptions(watch).action(act(lazy('watchKeys', watch)))
  addNodeOptions(
    kv
      .command('txn')
      .description('Compare and change several keys atomically')
      .requiredOption(
        '--file <file>',
        'read the transaction from this JSON file; - for standard input',
      ),
  ).action(act(lazy('transact', kv)))
  addBackup(kv, act)
}

const addBackup: AddCommand = (kv, act) => {
  const backup = kv
    .command('backup')
    .description('Write the whole shared state to a file')
    .argument('<file>', 'file to write; must not exist')
  addNodeOptions(backup).action(act(lazy('backUpState', backup)))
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
  addPlaceOptions(restore).action(act(lazy('restoreState', restore)))
  addCompare(kv, act)
}

const addCompare: AddCommand = (kv, act) => {
  const compare = kv
    .command('compare')
    .description('Show which replicas had a newer state than a restore would keep')
    .argument('[file]', `file written by "kv backup"; by default, this node's own replica`)
  addPlaceOptions(compare).action(act(lazy('compareState', compare)))
}

/** Returns an action that is imported only when its command runs. */
function lazy(name: keyof typeof Actions, command: Command): Action<never> {
  return async (options, context) => {
    const actions = await import('./kv-actions.ts')
    return await actions[name](command, options, context)
  }
}
