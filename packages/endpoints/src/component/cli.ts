import { setImmediate } from 'node:timers/promises'
import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  commandAction,
  type CommandAction,
  integer,
  plainCommands,
  renderTable,
} from '@mycelium/component/cli'
import { Option } from 'commander'
import {
  execute,
  type CommandResult,
  ENDPOINT_POLICIES,
  ENDPOINT_STRATEGIES,
  ENDPOINTS_COMMANDS,
  serviceName,
} from './commands.ts'

type Endpoint = CommandResult<'endpoint.list'>['endpoints'][number]

interface OpenOptions {
  readonly listen: string
  readonly http?: true
  readonly strategy: (typeof ENDPOINT_STRATEGIES)[number]
  readonly policy: (typeof ENDPOINT_POLICIES)[number]
  readonly timeout: number
}

/** Adds `mycelium endpoint open|list|close`. */
export const addEndpoint: AddCommand = (program, act) => {
  const endpoint = program
    .command('endpoint')
    .description('Manage local endpoints for services in the network')
  const open = endpoint
    .command('open')
    .description('Open a local address for a service until it is closed or this node stops')
    .argument('<service>', 'service name, as configured on the nodes that offer it')
    .requiredOption('--listen <address>', 'HOST:PORT (port 0 picks a free one) or unix:/PATH')
    .option('--http', 'balance each HTTP/1.1 request separately, and retry it elsewhere when safe')
    .addOption(
      new Option('--strategy <name>', 'load balancing strategy')
        .choices(ENDPOINT_STRATEGIES)
        .default('round-robin'),
    )
    .addOption(
      new Option('--policy <name>', 'what to do when an instance goes away or none is available')
        .choices(ENDPOINT_POLICIES)
        .default('wait'),
    )
    .option(
      '--timeout <seconds>',
      'time limit of the drain and wait policies',
      integer(1, 3_600),
      10,
    )
  addNodeOptions(open).action(commandAction(act, openEndpoint))
  const add = plainCommands(endpoint, act, ENDPOINTS_COMMANDS)
  add('endpoint.list', {
    isDefault: true,
    description: "List this node's endpoints",
    lines: ({ endpoints }) =>
      endpoints.length === 0 ? ['no endpoint is open'] : renderEndpoints(endpoints),
  })
  add('endpoint.close', {
    description: 'Close an endpoint and its connections',
    arguments: { id: ['<id>', 'endpoint ID, as shown by mycelium endpoint list'] },
    value: (_, input) => input,
    sentence: (_, { id }) => `endpoint ${id} is closed`,
  })
}

const openEndpoint: CommandAction<OpenOptions> = async (options, context, [given = '']) => {
  const service = checkArgument(given, serviceName)
  const { listen, strategy, policy, timeout: timeoutSeconds } = options
  const protocol = options.http === true ? 'http' : 'tcp'
  const input = { service, listen, protocol, strategy, policy, timeoutSeconds } as const
  const result = await execute('endpoint.open', input, context)
  const { id, address, instances } = result
  const count = `${instances} ${instances === 1 ? 'instance' : 'instances'}`
  context.result('mycelium.endpoint.open/1', result, () => [
    `endpoint ${id}: ${service} at ${address}, ${count}`,
    ...(instances === 0
      ? [`no node offers ${service} yet: set services in its configuration`]
      : []),
  ])
  await setImmediate() // a failed write is reported a moment later
  if (context.signal.aborted) {
    // Nobody has seen the endpoint's ID, so close it again.
    await execute('endpoint.close', { id }, { paths: context.paths })
  }
}

function renderEndpoints(endpoints: readonly Endpoint[]): readonly string[] {
  const table = renderTable(
    ['ID', 'SERVICE', 'ADDRESS', 'PROTOCOL', 'CONNECTIONS', 'INSTANCES'],
    endpoints.map(({ id, service, address, protocol, connections, instances }) => {
      const healthy = instances.filter(({ isHealthy }) => isHealthy).length
      const health = `${healthy} of ${instances.length} healthy`
      return [id, service, address, protocol, String(connections), health]
    }),
  )
  const problems = endpoints.flatMap(({ service, instances }) =>
    instances.flatMap(({ node, why }) => {
      return why === undefined ? [] : `${service} at ${node} is not healthy: ${why}`
    }),
  )
  return [...table, ...new Set(problems)]
}
