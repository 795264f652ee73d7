import type { OptionsOf } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  type AddPlainCommand,
  duration,
  integer,
  lazyActions,
  mebibytes,
  plainCommands,
  repeated,
  yesOption,
} from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import { STREAMS_MAX } from '../constants.ts'
import { DELETION_SECONDS_MAX, SIZE_MEBIBYTES_MAX } from './backups/commands.ts'
import { BRIDGE_COMMANDS, type Commands } from './commands.ts'
import { KINDS, TOKEN_SECONDS_MAX } from './constants.ts'

type ImportOptions = OptionsOf<Commands['bridge.import']> & { for?: string[]; node?: string[] }
type DeletionOptions = OptionsOf<Commands['bridge.allow-deletion']> & { for?: number; end?: true }

const BRIDGE = ['<bridge>', 'your name for the other network'] as const
const AT = [
  '--at <host:port>',
  'address at which the inviting side is dialed (repeatable)',
] as const
const REPLACE = ['--replace', 'give an existing bridge new keys; exports and imports stay'] as const

const kind = (suffix = ' (default: proxy)'): Option =>
  new Option('--kind <kind>', `what the other side may do here${suffix}`).choices(KINDS)
const yes = (): Option => yesOption('do not ask at a terminal, although it cuts off backups')
const port = integer(1, 65_535)
const load = () => import('./cli-actions.ts')

/** Adds `mycelium bridge`. */
export const addBridge: AddCommand = (program, act) => {
  const group = program.command('bridge').description('Share services with another network')
  const run = lazyActions(act, load)
  const add = (verb: 'invite' | 'export'): Command =>
    addNodeOptions(group.command(verb).argument(...BRIDGE))
      .description(BRIDGE_COMMANDS[`bridge.${verb}`].summary)
      .action(run(verb === 'export' ? 'addExport' : verb))
  const addPlain = plainCommands(group, act, BRIDGE_COMMANDS)
  addPlain('bridge.list', {
    isDefault: true,
    loadLines: async () => (await import('./describe.ts')).listLines,
  })
  add('invite')
    .option(...AT, repeated)
    .option('--port <port>', 'port at which full nodes listen (default: that of --at)', port)
    .addOption(kind())
    .option('--ttl <time>', 'lifetime of the token (default: 1d)', duration(TOKEN_SECONDS_MAX))
    .option(...REPLACE)
  addPlain('bridge.accept', {
    arguments: { name: BRIDGE },
    loadInput: async () => (await load()).readAcceptance,
    loadLines: async () => {
      const { bridgeLines } = await import('./describe.ts')
      return (view, typed) => bridgeLines(view).map((line) => typed(line))
    },
  })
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
  addPlain('bridge.unexport', {
    arguments: { bridge: BRIDGE, name: ['<export>', 'name of the export'] },
    loadInput: async () => (await load()).checkUnexport,
    sentence: (_, { bridge, name }) => `The export ${name} is withdrawn from ${bridge}.`,
  }).addOption(yes())
  addImport(addPlain)
  addPlain('bridge.set', {
    arguments: { name: BRIDGE },
    sentence: (_, { name }) => `The bridge ${name} is changed.`,
  })
    .addOption(kind(''))
    .option(...AT, repeated)
  addPlain('bridge.remove', {
    arguments: { bridge: BRIDGE },
    loadInput: async () => (await load()).checkRemove,
    sentence: (_, { name }) =>
      `The bridge ${name} is removed. The other network should remove its side too.`,
  }).addOption(yes())
  addStores(addPlain)
}

function addImport(add: AddPlainCommand<Commands>): void {
  add('bridge.import', {
    arguments: { bridge: BRIDGE, name: ['<export>', 'name under which the other side exports it'] },
    input: ({ for: projects, node: nodes = [], ...rest }: ImportOptions) => ({
      ...rest,
      projects,
      nodes,
    }),
    loadLines: async () => (await import('./describe.ts')).importLines,
  })
    .option('--for <project>', 'open EXPORT.BRIDGE.internal to a project (repeatable)', repeated)
    .option('--port <port>', 'port at that name (default: that of the export)', port)
    .option('--listen <address:port>', 'open it at this local address')
    .option('--node <node>', 'listen on this node instead of this one (repeatable)', repeated)
  add('bridge.unimport', {
    arguments: { bridge: BRIDGE, name: ['<export>', 'name of the import'] },
    loadInput: async () => (await load()).checkUnimport,
    sentence: (_, { bridge, name }) => `${name} of ${bridge} is no longer imported.`,
  }).addOption(yes())
}

function addStores(add: AddPlainCommand<Commands>): void {
  add('bridge.backups', {
    loadLines: async () => (await import('./backups/describe.ts')).storeLines,
  })
  add('bridge.allow-deletion', {
    arguments: {
      bridge: BRIDGE,
      name: ['[export]', 'name of the backup store (default: backups)'],
    },
    input: ({ for: seconds, end, ...store }: DeletionOptions) => ({
      ...store,
      seconds: end ? 0 : seconds,
    }),
    loadLines: async () => (await import('./backups/describe.ts')).deletionLines,
  })
    .option('--for <time>', 'how long it may delete (default: 2h)', duration(DELETION_SECONDS_MAX))
    .addOption(new Option('--end', 'make the store append-only again now').conflicts('for'))
}
