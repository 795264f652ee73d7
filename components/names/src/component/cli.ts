import { type AddCommand, plainCommands } from '@mycelium/component/cli'
import { NETWORK_COMMANDS, type NetworkView } from './commands.ts'

const NONE = 'There are no private networks. To create one: mycelium network create db'
const NAMED = {
  arguments: { name: ['<name>', 'network name'] },
  options: [['--namespace <name>', 'its namespace (default: your only one, or default)']],
} as const

/** Adds `mycelium network`. */
export const addNetwork: AddCommand = (program, act) => {
  const network = program.command('network').description('Manage private networks of projects')
  const add = plainCommands(network, act, NETWORK_COMMANDS)
  add('network.list', {
    isDefault: true,
    alias: 'ls',
    table: {
      head: ['NAME', 'NAMESPACE', 'SUBNET', 'PROJECT', 'SERVICES'],
      rows: ({ networks }) => networks.flatMap(rowsOf),
      none: NONE,
    },
  })
  add('network.create', {
    ...NAMED,
    lines: ({ network: { subnet } }, _, { name }) => [
      `${name} is ${subnet}. To join it, add this to a Compose file and deploy:`,
      `  at the top level:  networks: {${name}: {external: true}}`,
      `  in a service:      networks: [default, ${name}]`,
    ],
  })
  add('network.remove', { ...NAMED, alias: 'rm', sentence: (_, { name }) => `${name} is removed.` })
}

function rowsOf({ name, namespace, subnet, members }: NetworkView): string[][] {
  const rows = members.map(({ project, services }) => [
    project,
    services.map(({ service, address }) => `${service} ${address}`).join(', '),
  ])
  return (rows.length > 0 ? rows : [['', '']]).map((row) => [name, namespace, subnet, ...row])
}
