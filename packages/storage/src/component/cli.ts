import { nodeId } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  integer,
  internalOf,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { COPIES_MAX, VOLUME_BYTES_MAX } from '../constants.ts'
import type { ACTIONS, Typed } from './cli-actions.ts'
import { DATA_CLASSES, VOLUME_COMMANDS } from './commands.ts'
import type { RelayInit } from './mount/relay.ts'

type Command = Parameters<AddCommand>[0]

const SIZE = 'as 500M, 10G or 1.5T; only what is written takes room'

const nodes = (list: string): string[] =>
  list === '' ? [] : list.split(',').map((node) => checkArgument(node.trim(), nodeId))

/** Adds `mycelium volume`. */
export const addVolume: AddCommand = (program, act) => {
  const volume = program.command('volume').description('Disks with copies on several machines.')
  const add = (verb: keyof typeof ACTIONS, description: string): Command => {
    const command = addNodeOptions(volume.command(verb).description(description))
    return (verb === 'list' ? command : command.argument('<name>', 'of the volume')).action(
      act(async (options: Omit<Typed, 'name'>, context) => {
        const [name = '', folder] = command.args
        const actions = await import('./cli-actions.ts')
        return await actions.ACTIONS[verb]({ ...options, name, folder }, context)
      }),
    )
  }
  const plain = (verb: Exclude<keyof typeof ACTIONS, 'mount' | 'unmount'>): Command =>
    add(verb, VOLUME_COMMANDS[`volume.${verb}`].summary)
  addWishes(plain('create').requiredOption('--size <size>', SIZE))
    .option(
      '--copies-min <count>',
      'with fewer in sync, writes wait (default: 1)',
      integer(1, COPIES_MAX),
    )
    .addOption(
      volume
        .createOption('--class <class>', 'which nodes may keep it')
        .choices(DATA_CLASSES)
        .default('standard'),
    )
    .option('--encrypt', 'copies hold only ciphertext')
  plain('list')
  plain('show')
  plain('resize').requiredOption('--size <size>', SIZE)
  addWishes(plain('change'))
  plain('scrub')
  plain('accept-loss').option(
    '--from <node>',
    'the node with that replica (default: the most recent one)',
    (node) => checkArgument(node, nodeId),
  )
  plain('delete')
  add('mount', 'Makes a volume a folder of this machine, a block device or an NBD socket.')
    .argument('[folder]', 'an empty one; a new volume gets a file system')
    .option('--device', 'as a block device')
    .option('--socket', 'as an NBD socket, for QEMU and libnbd')
    .option('--wait', 'until no other node uses it')
  add('unmount', 'Ends a mount, so that another node can have the volume.').option(
    '--force',
    'also while nothing can be written: what waits is lost',
  )
  addRelay(program, act)
}

const addRelay: AddCommand = (program, act) => {
  internalOf(program)
    .command('volume-relay')
    .exitOverride()
    .requiredOption('--folder <path>')
    .requiredOption('--daemon <socket>')
    .requiredOption('--name <name>')
    .requiredOption('--resume <continuity>', '', integer(0, Number.MAX_SAFE_INTEGER))
    .requiredOption('--bytes <size>', '', integer(1, VOLUME_BYTES_MAX))
    .action(
      act(async (init: RelayInit) => {
        const ended = serveUntilEnd({ isDetached: true })
        return await (await import('./mount/relay.ts')).runRelay(init, ended)
      }),
    )
}

function addWishes(command: Command): Command {
  return command
    .option('--copies <count>', 'how many nodes keep it; at first up to 3', integer(1, COPIES_MAX))
    .option('--on <nodes>', 'preferred for new copies, with commas', nodes)
    .option('--allow <nodes>', 'all who may use it beside full nodes, with commas', nodes)
}
