import { EXIT_OK } from '@mycelium/component'
import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  duration,
  integer,
  mebibytes,
  repeated,
} from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import { STREAMS_MAX } from '../constants.ts'
import { DELETION_SECONDS_MAX, SIZE_MEBIBYTES_MAX } from './backups/commands.ts'
import type { ACTIONS } from './cli-actions.ts'
import { BRIDGE_COMMANDS } from './commands.ts'
import { KINDS, TOKEN_SECONDS_MAX } from './constants.ts'

const AT = [
  '--at <host:port>',
  'address at which the inviting side is dialed (repeatable)',
] as const
const REPLACE = ['--replace', 'give an existing bridge new keys; exports and imports stay'] as const

/** Adds `mycelium bridge`. */
export const addBridge: AddCommand = (program, act) => {
  const group = program.command('bridge').description('Share services with another network')
  const add = (verb: keyof typeof ACTIONS): Command => {
    const command = verb === 'list' ? addDefaultCommand(group, verb) : group.command(verb)
    if (verb !== 'list' && verb !== 'backups')
      command.argument('<bridge>', 'your name for the other network')
    return addNodeOptions(command.description(BRIDGE_COMMANDS[`bridge.${verb}`].summary)).action(
      act(async (options: object, context) => {
        const { ACTIONS } = await import('./cli-actions.ts')
        const [bridge, subject] = command.args
        // SAFETY: each command declares the options that its action reads.
        const [value, lines] = await ACTIONS[verb](
          { bridge, subject, ...options } as never,
          context,
        )
        context.result(`mycelium.bridge.${verb}/1`, value, () => lines)
        return EXIT_OK
      }),
    )
  }
  const kind = (suffix = ' (default: proxy)'): Option =>
    new Option('--kind <kind>', `what the other side may do here${suffix}`).choices(KINDS)
  const port = integer(1, 65_535)
  add('list')
  add('invite')
    .option(...AT, repeated)
    .option('--port <port>', 'port at which full nodes listen (default: that of --at)', port)
    .addOption(kind())
    .option('--ttl <time>', 'lifetime of the token (default: 1d)', duration(TOKEN_SECONDS_MAX))
    .option(...REPLACE)
  add('accept')
    .option('--token-file <file>', 'read the token from this file; - for standard input')
    .addOption(kind())
    .option(...REPLACE)
  add('export')
    .argument('<target>', 'PROJECT:PORT, VM:PORT, service:NAME, backups or commands')
    .option('--as <name>', 'name that the other side sees (default: that of the target)')
    .option('--mbit <rate>', 'limit in Mbit/s, in each direction', integer(1, 100_000))
    .option('--streams <count>', 'most connections at once (default: 64)', integer(1, STREAMS_MAX))
    .option('--grant <scope=role>', 'role of the other side in commands (repeatable)', repeated)
    .option('--size <size>', 'most space for backups, as 50G', mebibytes(1, SIZE_MEBIBYTES_MAX))
    .option('--node <node>', 'node that keeps the backups (default: this one)')
    .option('--dir <path>', 'their directory there (default: in its data directory)')
  add('unexport').argument('<export>', 'name of the export')
  add('import')
    .argument('<export>', 'name under which the other side exports it')
    .option('--for <project>', 'open EXPORT.BRIDGE.internal to a project (repeatable)', repeated)
    .option('--port <port>', 'port at that name (default: that of the export)', port)
    .option('--listen <address:port>', 'open it at this local address')
    .option('--node <node>', 'listen on this node instead of this one (repeatable)', repeated)
  add('unimport').argument('<export>', 'name of the import')
  add('set')
    .addOption(kind(''))
    .option(...AT, repeated)
  add('remove')
  add('backups')
  add('allow-deletion')
    .argument('[export]', 'name of the backup store (default: backups)')
    .option('--for <time>', 'how long it may delete (default: 2h)', duration(DELETION_SECONDS_MAX))
    .addOption(new Option('--end', 'make the store append-only again now').conflicts('for'))
}
