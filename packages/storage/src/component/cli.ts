import { nodeNameOrId } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  type AddPlainCommand,
  addRuleOptions,
  checkArgument,
  commandAction,
  integer,
  internalOf,
  lazyActions,
  plainCommands,
  repeated,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { COPIES_MAX, VOLUME_BYTES_MAX } from '../constants.ts'
import { DATA_CLASSES, ENGINES, VOLUME_COMMANDS } from './commands.ts'
import { countInSync } from './health/metrics.ts'
import type { RelayInit } from './mount/kernel.ts'
import { parseSize, renderBehind, renderSize } from './sizes.ts'

type Command = Parameters<AddCommand>[0]

const NAME = ['<name>', 'volume name'] as const
const SIZE = 'volume size, such as 500M, 10G or 1.5T; only written data uses space'

const DESCRIPTIONS = {
  create: 'Create a volume with replicas on several nodes',
  change: "Change a volume's engine, its replicas and which nodes may use it",
  mount: 'Mount a volume, or expose it as a block device or an NBD socket',
  unmount: 'Unmount a volume so that another node can use it',
}

const load = () => import('./cli-actions.ts')

const nodes = (list: string): string[] =>
  list === '' ? [] : list.split(',').map((node) => checkArgument(node.trim(), nodeNameOrId))

/** Adds `mycelium volume`. */
export const addVolume: AddCommand = (program, act) => {
  const volume = program.command('volume').description("Manage replicated volumes (not Docker's)")
  const add = (verb: keyof typeof DESCRIPTIONS): Command =>
    addNodeOptions(volume.command(verb).description(DESCRIPTIONS[verb]))
      .argument(...NAME)
      .action(lazyActions(act, load)(verb))
  const engine = (help: string) => volume.createOption('--engine <engine>', help).choices(ENGINES)
  addPlacementOptions(add('create').requiredOption('--size <size>', SIZE))
    .option(
      '--copies-min <count>',
      'pause writes while fewer replicas are in sync (default: 1)',
      integer(1, COPIES_MAX),
    )
    .addOption(
      volume
        .createOption(
          '--class <class>',
          'data class, which limits the nodes that may store the volume',
        )
        .choices(DATA_CLASSES)
        .default('standard'),
    )
    .option('--encrypt', 'encrypt the volume, so that replicas hold only ciphertext')
    .addOption(engine('where the data is stored (default: the setting volumeEngine)'))
  const addPlain = plainCommands(volume, act, VOLUME_COMMANDS)
  addViews(addPlain)
  addPlain('volume.resize', {
    arguments: { name: NAME },
    input: ({ name, size }: { name: string; size: string }) => ({
      name,
      sizeBytes: parseSize(size),
    }),
    sentence: ({ belongsTo, sizeBytes }, { name }) => {
      const when = belongsTo === undefined ? 'its next mount' : `the next start of ${belongsTo}`
      return `volume ${name} has ${renderSize(sizeBytes)}, to be used from ${when} on`
    },
  }).requiredOption('--size <size>', SIZE)
  addPlacementOptions(add('change')).addOption(
    engine('move the data to this engine; repeat it to resume'),
  )
  addRepairs(addPlain)
  addPlain('volume.delete', {
    arguments: { name: NAME },
    value: (_, input) => input,
    sentence: (_, { name }) => `volume ${name} is deleted`,
  })
  add('mount')
    .argument('[directory]', 'empty directory to mount on; a new volume is formatted first')
    .option('--device', 'expose the volume as a block device')
    .option('--socket', 'expose the volume as an NBD socket, for QEMU and libnbd')
    .option('--wait', 'wait until no other node uses the volume')
  add('unmount').option('--force', 'unmount even while writes are blocked; pending writes are lost')
  addRelay(program, act)
  addRelayProgram(volume, act)
}

function addViews(add: AddPlainCommand<typeof VOLUME_COMMANDS>): void {
  add('volume.list', {
    table: {
      head: ['NAME', 'SIZE', 'STATE', 'REPLICAS', 'USED ON'],
      rows: ({ volumes }) =>
        volumes.map((view) => [
          view.name,
          renderSize(view.sizeBytes),
          view.state,
          view.engine ?? `${countInSync(view)}/${view.copiesWanted}`,
          view.usedOn ?? '-',
        ]),
      none: 'There are no volumes. Make one: mycelium volume create NAME --size 10G',
    },
  })
  add('volume.show', {
    arguments: { name: NAME },
    loadLines: async () => (await load()).showLines,
  })
}

function addRepairs(add: AddPlainCommand<typeof VOLUME_COMMANDS>): void {
  add('volume.scrub', {
    arguments: { name: NAME },
    loadLines: async () => (await load()).scrubLines,
    isFailure: ({ lostBytes }) => lostBytes > 0,
  })
  add('volume.accept-loss', {
    arguments: { name: NAME },
    value: (result, { name }) => ({ name, ...result }),
    lines: ({ node, lost }, _, { name }) => [
      `volume ${name} continues from the replica on ${node}`,
      `It was ${renderBehind(lost)}, and those writes are lost.`,
      'Check its file system before you rely on it.',
    ],
  }).option(
    '--from <node>',
    'node whose replica to use (default: the most recent replica)',
    (node) => checkArgument(node, nodeNameOrId),
  )
}

/** It is not below `internal`, since the installed program runs those commands itself. */
const addRelayProgram: AddCommand = (volume, act) => {
  addNodeOptions(volume.command('relay-program', { hidden: true })).action(
    commandAction(act, async (_, context) => {
      // This also shows that the code of the relay loads.
      await import('./mount/relay.ts')
      const { ownWords } = await import('./mount/successor.ts')
      context.print(JSON.stringify({ version: context.program?.().version, words: ownWords() }))
    }),
  )
}

const addRelay: AddCommand = (program, act) => {
  internalOf(program)
    .command('volume-relay')
    .requiredOption('--folder <path>')
    .requiredOption('--daemon <socket>')
    .requiredOption('--name <name>')
    .requiredOption('--resume <continuity>', '', integer(0, Number.MAX_SAFE_INTEGER))
    .requiredOption('--bytes <size>', '', integer(1, VOLUME_BYTES_MAX))
    .option('--successor <word>', '', repeated)
    .option('--inherits')
    .action(
      act(async (init: RelayInit, context) => {
        const ended = serveUntilEnd({ isDetached: true })
        const { runRelay } = await import('./mount/relay.ts')
        return await runRelay(init, context.program?.().version, ended)
      }),
    )
}

function addPlacementOptions(command: Command): Command {
  return addRuleOptions(command)
    .option(
      '--copies <count>',
      'number of replicas; a new volume gets up to 3 by default',
      integer(1, COPIES_MAX),
    )
    .option('--on <nodes>', 'comma-separated nodes to prefer for new replicas', nodes)
    .option(
      '--allow <nodes>',
      'comma-separated list of all nodes that may use it besides full nodes',
      nodes,
    )
}
