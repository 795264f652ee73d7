import { EXIT_NOT_READY, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type ActionContext,
  type AddCommand,
  addNodeOptions,
  type AddPlainCommand,
  commandAction,
  type CommandAction,
  integer,
  plainCommands,
  readLogin,
  renderDuration,
  renderTable,
  repeated,
} from '@mycelium/component/cli'
import { type FoundService, type OwnInstance, runCommand, SERVICE_COMMANDS } from './commands.ts'

interface Registration {
  readonly service: string
  readonly command: string[]
  readonly instance: string
  readonly endpoint?: string[]
  readonly http?: string
  readonly tcp?: string
  readonly every?: number
  readonly timeout?: number
  readonly failAfter?: number
  readonly passAfter?: number
}

interface FindOptions {
  readonly seed?: string
  readonly loginFile?: string
}

const INSTANCE_HELP = 'the name of the instance on this node'
const TIERS = { primary: 'shared state', seed: 'seed file', latent: 'gossip' } as const

/** Adds `mycelium service`. */
export const addService: AddCommand = (program, act) => {
  const group = program.command('service').description("Register and find services (not Docker's)")
  const add = plainCommands(group, act, SERVICE_COMMANDS)
  add('service.list', {
    isDefault: true,
    table: {
      head: ['SERVICE', 'INSTANCE', 'ENDPOINTS', 'HEALTH'],
      rows: ({ instances }) =>
        instances.map((one) => [one.service, one.instance, one.endpoints.join(' '), healthOf(one)]),
    },
  })
  addRegister(add)
  add('service.deregister', {
    arguments: { service: ['<service>', 'service name'] },
    options: [['--instance <name>', INSTANCE_HELP, String, 'default']],
    value: (_, input) => input,
    sentence: (_, { service, instance }) => `deregistered ${service}/${instance}`,
  })
  const finding = group
    .command('find')
    .description(SERVICE_COMMANDS['service.find'].summary)
    .argument('[service]', 'service name')
    .option('--seed <url>', "read the service's seed file instead; this needs no node")
    .option('--login-file <file>', 'read USER:PASSWORD or KEY:SECRET for --seed from this file')
  addNodeOptions(finding).action(commandAction(act, find))
}

function addRegister(add: AddPlainCommand<typeof SERVICE_COMMANDS>): void {
  add('service.register', {
    arguments: {
      service: ['<service>', 'service name'],
      command: ['[command...]', 'after --, a probe that must exit with 0'],
    },
    options: [
      ['--instance <name>', INSTANCE_HELP, String, 'default'],
      ['--endpoint <address>', 'where other machines reach it; may be repeated', repeated],
      ['--http <url>', 'probe this URL, or this path on the first HTTP endpoint'],
      ['--tcp <address>', 'probe by connecting to HOST:PORT'],
      ['--every <seconds>', 'time between probes (default: 5)', integer(1, 3_600)],
      ['--timeout <seconds>', 'timeout of a probe (default: 2)', integer(1, 60)],
      ['--fail-after <count>', 'failures in a row until it fails (default: 3)', integer(1, 100)],
      ['--pass-after <count>', 'passes in a row until it passes (default: 1)', integer(1, 100)],
    ],
    input: checkRegistration,
    lines: (own, _, { service, instance }) => [
      `registered ${service}/${instance}: ${healthOf(own)}`,
      ...own.seedUrls.map((url) => `seed file: ${url}`),
    ],
  })
}

function checkRegistration({ service, command, ...options }: Registration) {
  const { instance, endpoint: endpoints = [], http, tcp, every, timeout } = options
  const { failAfter, passAfter } = options
  const probe = {
    ...(http !== undefined && { http }),
    ...(tcp !== undefined && { tcp }),
    ...(command.length > 0 && { command }),
    ...(every && { everyMs: every * 1_000 }),
    ...(timeout && { timeoutMs: timeout * 1_000 }),
    ...(failAfter && { failAfter }),
    ...(passAfter && { passAfter }),
  }
  const hasProbe = Object.keys(probe).length > 0
  if (command[0]?.startsWith('/') === false) {
    throw new UsageError(
      `${command[0]} is not the absolute path of a probe's program. ` +
        'Give an address with --endpoint',
    )
  }
  if (hasProbe && [http, tcp, command[0]].filter((one) => one !== undefined).length !== 1) {
    throw new UsageError('a probe needs exactly one of --http, --tcp and a command after --')
  }
  return { service, instance, endpoints, ...(hasProbe && { probe }) }
}

function healthOf({ health, failure }: OwnInstance): string {
  return failure === undefined ? health : `${health} (${failure})`
}

const find: CommandAction<FindOptions> = async (options, context, [service]) => {
  const found = await findBy(service, options, context)
  context.result('mycelium.service.find/1', found, () => describeFound(found))
  for (const { why } of found.dropped) context.note(`a seed file is dropped: ${why}`)
  if (options.seed === undefined && !found.tiers.includes('primary')) {
    context.note('the shared state does not answer, so this comes from the other tiers')
  }
  return found.instances.some(({ isHealthy }) => isHealthy) ? EXIT_OK : EXIT_NOT_READY
}

async function findBy(
  service: string | undefined,
  { seed, loginFile }: FindOptions,
  context: ActionContext,
): Promise<FoundService> {
  if (seed === undefined && service !== undefined && loginFile === undefined) {
    return await runCommand('service.find', { service }, context)
  }
  if (seed === undefined || service !== undefined) {
    throw new UsageError('give either a service name, or --seed and optionally --login-file')
  }
  const { signal } = context
  const login = loginFile === undefined ? undefined : await readLogin(loginFile, signal)
  return await (await import('./find.ts')).findAsClient(seed, { login, signal })
}

function describeFound({ service, instances }: FoundService): readonly string[] {
  if (instances.length === 0) return [`no node has an instance of ${service}`]
  return renderTable(
    ['NODE', 'INSTANCE', 'HEALTH', 'SOURCE', 'AGE', 'ENDPOINTS'],
    instances.map(({ node, instance, health, presence, source, asOf, endpoints }) => [
      node,
      instance,
      presence === 'away' ? 'node unreachable' : health,
      TIERS[source],
      renderDuration(Math.max(0, Date.now() - asOf)),
      endpoints.join(' '),
    ]),
  )
}
