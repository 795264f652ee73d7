import { stripVTControlCharacters } from 'node:util'
import { EXIT_OK, nodeId, UsageError } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  checkArgument,
  type CommandContext,
  inOneLine,
  integer,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import type * as z from 'zod'
import {
  carryOut,
  type CommandName,
  type CommandOptions,
  type CommandResult,
  restartPolicy,
  UNPROTECTED_POLICIES,
  VM_TTL_MS,
  vmName,
  vmPorts,
} from '../commands.ts'
import { createVm, describeNewVm } from './new-vm.ts'

/** While its backups do not keep up. */
const BEST_EFFORT = { emergencyPause: false, outputCommit: 'best-effort' } as const

interface CreateOptions extends NodeOptions {
  readonly image: string
  readonly memory: number
  readonly cpus: number
  readonly accelerator?: 'kvm' | 'tcg'
  readonly backups: number
  readonly unprotected: (typeof UNPROTECTED_POLICIES)[number]
  readonly address?: string
  readonly network: boolean
  readonly ports?: string
  readonly ttl: number
  readonly mbit?: number
  readonly bestEffort?: boolean
  readonly apartFrom?: string
  readonly restart: z.output<typeof restartPolicy>
}

interface ProtectOptions extends NodeOptions {
  readonly backups: number
}

interface ConsoleOptions extends NodeOptions {
  readonly follow?: boolean
}

/** Of a question for what is new on a console. */
const WAIT_SECONDS = 5

export type Vm = CommandResult<'vm.list'>['vms'][number]
type Here = NonNullable<CommandResult<'vm.show'>['here']>
type ChangeName = 'vm.start' | 'vm.stop' | 'vm.protect' | 'vm.migrate' | 'vm.failover'

/** Adds `mycelium vm create|list|show|console|start|stop|protect|migrate|failover|delete`. */
export const addVm: AddCommand = (program, act) => {
  const vm = program
    .command('vm')
    .description('Virtual machines that survive the death of their host.')
  addCreate(vm, act)
  addNodeOptions(addDefaultCommand(vm, 'list').description('Lists the VMs of the network.')).action(
    act(list),
  )
  const show = vm
    .command('show')
    .description('Tells how a VM is, and what its host on this node knows of it.')
    .argument('<name>')
  addNodeOptions(show).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(show.args[0] ?? '', vmName)
      const { signal } = context
      const shown = await carryOut('vm.show', { name }, { paths: pathsOf(options), signal })
      context.result('mycelium.vm.show/1', shown, () => renderVm(shown, context.typed))
      return EXIT_OK
    }),
  )
  const console = vm
    .command('console')
    .description('Prints what a VM said and no failover will undo, wherever it runs.')
    .argument('<name>')
    .option('--follow', 'and what comes, across failovers, until Ctrl-C')
  addNodeOptions(console).action(
    act(async (options: ConsoleOptions, context) => {
      const name = checkArgument(console.args[0] ?? '', vmName)
      return await printConsole(name, options, context)
    }),
  )
  addChanges(vm, act)
}

function addCreate(vm: Command, act: Act): void {
  const create = vm
    .command('create')
    .description('Makes a VM, and starts it on the nodes that have the fewest, gateways last.')
    .argument('<name>', '1 to 32 of a-z, 0-9 and -, the first a letter')
    .requiredOption('--image <name>', 'what it boots from; redis and postgres are made here')
    .option(
      '--memory <MiB>',
      'of the guest; who runs it needs up to 3 times as much',
      integer(64, 1_048_576),
      256,
    )
    .option('--cpus <count>', 'processors, up to what its nodes have', integer(1, 255), 1)
    .addOption(
      new Option('--accelerator <name>', 'tcg is slower, and the same on all machines')
        .choices(['kvm', 'tcg'])
        .default(undefined, 'kvm, where nodes for all copies share it'),
    )
    .option('--backups <count>', 'nodes that hold a copy and can go on with it', integer(0, 4), 1)
    .addOption(
      new Option(
        '--unprotected <policy>',
        'while no other node has it: what it says is let out or held',
      )
        .choices(UNPROTECTED_POLICIES)
        .default('continue'),
    )
    .option('--address <address>', 'as 10.77.0.2 (default: the next free one of a gateway)')
    .option('--no-network', 'without a network: it is seen by its console alone')
    .option(
      '--ports <list>',
      'of it, as 6379,8080:80: led to from 6379 and 8080 of a gateway without root',
    )
    .option('--mbit <count>', 'of what it may send, in Mbit/s', integer(1, 100_000))
    .option(
      '--best-effort',
      'it is never halted: what it says may be seen, and undone by a failover',
    )
    .addOption(
      new Option('--restart <policy>', 'of its program when it has ended')
        .choices(restartPolicy.options)
        .default('no'),
    )
    .option('--apart-from <vms>', 'names, as a,b: on machines without those, if there are enough')
    .option(
      '--ttl <ms>',
      'so long a host that is silent may count as alive',
      integer(500, 60_000),
      VM_TTL_MS,
    )
  addNodeOptions(create).action(
    act(async (given: CreateOptions, context) => {
      const name = checkArgument(create.args[0] ?? '', vmName)
      const { input, options } = readCreateOptions(name, given)
      const made = await createVm(input, options, context)
      await noteSharing(made, input.apartFrom ?? [], options, context)
      const lines = context.isForPeople ? await describeNewVm(made, options, context) : []
      context.result('mycelium.vm.create/1', { vm: made }, () => lines)
      return EXIT_OK
    }),
  )
}

/** What is wanted, and how the node is reached. */
function readCreateOptions(
  name: string,
  given: CreateOptions,
): { readonly input: CommandOptions<'vm.create'>; readonly options: NodeOptions } {
  const { image, memory, cpus, accelerator, backups, unprotected, restart, ...others } = given
  const { address, network, ports, ttl, mbit, bestEffort = false, apartFrom = '', ...rest } = others
  const input = {
    ...{ name, image, memoryMebibytes: memory, cpus, backups, unprotected, ttlMs: ttl, network },
    restart,
    ...(accelerator && { accelerator }),
    ...(address !== undefined && { address }),
    ...(ports !== undefined && { ports: parsePorts(ports) }),
    ...(mbit !== undefined && { sendMbitMax: mbit }),
    ...(bestEffort && { pacing: BEST_EFFORT }),
    apartFrom:
      apartFrom === '' ? [] : apartFrom.split(',').map((one) => checkArgument(one.trim(), vmName)),
  }
  return { input, options: rest }
}

/** @throws {UsageError} it is no list of ports */
function parsePorts(list: string): z.output<typeof vmPorts> {
  const ports = list.split(',').map((text) => {
    const [, own, guest = own] = /^\s*(\d{1,5})(?::(\d{1,5}))?\s*$/.exec(text) ?? []
    if (own !== undefined) return { own: Number(own), guest: Number(guest) }
    throw new UsageError(`--ports must be as 6379,8080:80, got ${text || 'nothing'}`)
  })
  const { data, error } = vmPorts.safeParse(ports)
  if (data !== undefined) return data
  throw new UsageError(`--ports ${list}: ${error.issues[0]?.message}`)
}

/** Says if a VM is not apart from others as it should be. */
async function noteSharing(
  { name, hosts }: Vm,
  apartFrom: readonly string[],
  options: NodeOptions,
  { signal, note }: CommandContext,
): Promise<void> {
  if (apartFrom.length === 0) return
  const { vms } = await carryOut('vm.list', {}, { paths: pathsOf(options), signal })
  const near = vms.filter((vm) => {
    return apartFrom.includes(vm.name) && vm.hosts.some((host) => hosts.includes(host))
  })
  if (near.length === 0) return
  note(`${name} shares machines with ${near.map((vm) => vm.name).join(', ')}: there are too few`)
}

async function printConsole(
  name: string,
  { follow = false, ...options }: ConsoleOptions,
  { signal, result, progress }: CommandContext,
): Promise<number> {
  const init = { paths: pathsOf(options), signal }
  let last: CommandResult<'vm.console'> | undefined
  do {
    const input = {
      name,
      ...(last && { after: last.next }),
      ...(follow && { waitSeconds: WAIT_SECONDS }),
    }
    const part: CommandResult<'vm.console'> = await carryOut('vm.console', input, init)
    const { lines, missed, node = last?.node } = part
    if (last && node !== last.node) progress(`${name} runs on ${node} now`)
    if (missed > 0) progress(`${missed} lines before these are not kept any more`)
    if (lines.length > 0 || !follow) result('mycelium.vm.console/1', part, () => lines.map(plain))
    last = { ...part, ...(node !== undefined && { node }) }
  } while (follow && !signal.aborted)
  return EXIT_OK
}

/** A guest must not command the terminal of whoever looks at it. */
function plain(line: string): string {
  return inOneLine(stripVTControlCharacters(line).replaceAll('\t', '  '))
}

async function list(
  options: NodeOptions,
  { signal, result, typed }: CommandContext,
): Promise<number> {
  const { vms } = await carryOut('vm.list', {}, { paths: pathsOf(options), signal })
  result('mycelium.vm.list/1', { vms }, () =>
    vms.length === 0
      ? [typed('there is no VM: mycelium vm create NAME --image redis')]
      : renderVms(vms, typed),
  )
  return EXIT_OK
}

function addChanges(vm: Command, act: Act): void {
  for (const [verb, description] of [
    ['start', 'Boots a VM that was stopped.'],
    ['stop', 'Stops a VM on all its hosts; its memory is gone.'],
  ] as const) {
    const command = vm.command(verb).description(description).argument('<name>')
    addNodeOptions(command).action(
      act(async (options: NodeOptions, context) => {
        const name = checkArgument(command.args[0] ?? '', vmName)
        return await change(`vm.${verb}`, { name }, options, context)
      }),
    )
  }
  const protect = vm
    .command('protect')
    .description('Changes how many other nodes hold a copy of a VM, while it runs.')
    .argument('<name>')
    .requiredOption('--backups <count>', 'nodes that can go on with it', integer(0, 4))
  addNodeOptions(protect).action(
    act(async ({ backups, ...options }: ProtectOptions, context) => {
      const name = checkArgument(protect.args[0] ?? '', vmName)
      return await change('vm.protect', { name, backups }, options, context)
    }),
  )
  const migrate = vm
    .command('migrate')
    .description('Moves a running VM to another node, without its clients noticing.')
    .argument('<name>')
    .option('--to <node>', 'which (default: one that holds a copy)')
  addNodeOptions(migrate).action(
    act(async ({ to, ...options }: NodeOptions & { readonly to?: string }, context) => {
      const name = checkArgument(migrate.args[0] ?? '', vmName)
      const input = { name, ...(to !== undefined && { to: checkArgument(to, nodeId) }) }
      return await change('vm.migrate', input, options, context)
    }),
  )
  const failover = vm
    .command('failover')
    .description('Has the host of a VM die, so that a backup takes over: to try its clients.')
    .argument('<name>')
  addNodeOptions(failover).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(failover.args[0] ?? '', vmName)
      return await change('vm.failover', { name }, options, context)
    }),
  )
  const remove = vm
    .command('delete')
    .description('Removes a VM that is stopped.')
    .argument('<name>')
  addNodeOptions(remove).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(remove.args[0] ?? '', vmName)
      const { signal } = context
      await carryOut('vm.delete', { name }, { paths: pathsOf(options), signal })
      context.result('mycelium.vm.delete/1', { name }, () => [`${name} is deleted`])
      return EXIT_OK
    }),
  )
}

async function change<Name extends ChangeName>(
  command: Name,
  input: CommandOptions<Name>,
  options: NodeOptions,
  context: CommandContext,
): Promise<number> {
  const { signal } = context
  const { vm } = await carryOut<CommandName & Name>(command, input, {
    paths: pathsOf(options),
    signal,
  })
  context.result(`mycelium.${command}/1`, { vm }, () => renderVms([vm], context.typed))
  return EXIT_OK
}

export function renderVms(vms: readonly Vm[], typed: CommandContext['typed']): readonly string[] {
  return renderTable(
    ['NAME', 'STATE', 'ADDRESS', 'NODE', 'BACKUPS', 'MEMORY', 'IMAGE', 'MESSAGE'],
    vms.map((vm) => [
      vm.name,
      vm.state,
      addressOf(vm),
      vm.node ?? '',
      `${Math.min(vm.protectedBy.length, vm.backups)} of ${vm.backups}`,
      `${vm.memoryMebibytes} MiB`,
      vm.image,
      plain(typed(vm.message)),
    ]),
  )
}

function addressOf({ address = '', reachedAt = [], unreachable }: Vm): string {
  if (unreachable !== undefined) return `${address}, not from here`
  return reachedAt.length > 0 ? reachedAt.join(' ') : address
}

function renderVm(
  shown: CommandResult<'vm.show'>,
  typed: CommandContext['typed'],
): readonly string[] {
  const { vm, here, takeover, output } = shown
  return [
    ...renderVms([vm], typed),
    ...renderUnable(vm),
    ...(vm.unreachable === undefined ? [] : ['', `not reached from here: ${vm.unreachable}`]),
    ...(here ? ['', `here: ${here.role}, ${here.text}`, ...renderPace(here)] : []),
    ...(takeover ? [`taken over at epoch ${takeover.epoch}`] : []),
    ...(output.length > 0 ? ['', ...output.map(plain)] : []),
  ]
}

function renderUnable({ name, unable = [] }: Vm): readonly string[] {
  if (unable.length === 0) return []
  return ['', ...unable.map(({ node, why }) => `${node} cannot go on with ${name}: ${why}`)]
}

function renderPace({ pace, pauseMs, lagMs }: Here): readonly string[] {
  if (pace === undefined || pauseMs === undefined || lagMs === undefined) return []
  const slowed = `slowed down by ${Math.round(100 * pace.intensity)} %`
  const [pause, lag] = [pauseMs, lagMs].map((ms) => `${ms.toFixed(1)} ms`)
  return [
    `checkpoints: ${pause} pause, held after ${lag}`,
    `pace: ${pace.state}, ${slowed}, latency ${pace.profile}`,
  ]
}
