import { clientOf, EXIT_OK } from '@mycelium/component'
import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { NETWORK_COMMANDS, type NetworkView } from './commands.ts'

interface Options extends NodeOptions {
  readonly namespace?: string
}

const NONE = 'There are no private networks. To create one: mycelium network create db'
const COLUMNS = ['NAME', 'NAMESPACE', 'SUBNET', 'PROJECT', 'SERVICES']

const ask = clientOf(NETWORK_COMMANDS)

/** Adds `mycelium network`. */
export const addNetwork: AddCommand = (program, act) => {
  const network = program.command('network').description('Manage private networks of projects')
  addNodeOptions(addDefaultCommand(network, 'list').alias('ls'))
    .description(NETWORK_COMMANDS['network.list'].summary)
    .action(act(list))
  for (const verb of ['create', 'remove'] as const) {
    const command = network
      .command(verb)
      .aliases(verb === 'remove' ? ['rm'] : [])
      .description(NETWORK_COMMANDS[`network.${verb}`].summary)
      .argument('<name>', 'network name')
      .option('--namespace <name>', 'its namespace (default: your only one, or default)')
    addNodeOptions(command).action(
      act((options: Options, context) => change(verb, command.args, options, context)),
    )
  }
}

async function list(options: Options, context: CommandContext): Promise<number> {
  const result = await ask('network.list', {}, { paths: pathsOf(options), signal: context.signal })
  const rows = result.networks.flatMap(rowsOf)
  context.result('mycelium.network.list/1', result, () =>
    rows.length === 0 ? [context.typed(NONE)] : renderTable(COLUMNS, rows),
  )
  return EXIT_OK
}

function rowsOf({ name, namespace, subnet, members }: NetworkView): string[][] {
  const rows = members.map(({ project, services }) => [
    project,
    services.map(({ service, address }) => `${service} ${address}`).join(', '),
  ])
  return (rows.length > 0 ? rows : [['', '']]).map((row) => [name, namespace, subnet, ...row])
}

async function change(
  verb: 'create' | 'remove',
  [name = '']: readonly string[],
  options: Options,
  context: CommandContext,
): Promise<number> {
  const init = { paths: pathsOf(options), signal: context.signal }
  const result = await ask(`network.${verb}`, { name, namespace: options.namespace }, init)
  context.result(`mycelium.network.${verb}/1`, result, () =>
    'network' in result
      ? [
          `${name} is ${result.network.subnet}. To join it, add this to a Compose file and deploy:`,
          `  at the top level:  networks: {${name}: {external: true}}`,
          `  in a service:      networks: [default, ${name}]`,
        ]
      : [`${name} is removed.`],
  )
  return EXIT_OK
}
