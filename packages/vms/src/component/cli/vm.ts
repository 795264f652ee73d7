import { stripVTControlCharacters } from 'node:util'
import { EXIT_OK, nodeNameOrId } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  addRuleOptions,
  checkArgument,
  type CommandContext,
  integer,
  type NodeOptions,
  pathsOf,
  printVerbatim,
  renderTable,
  rulesIn,
} from '@mycelium/component/cli'
import { describeRules, type PlacementRules } from '@mycelium/component/core'
import { type Command, Option } from 'commander'
import {
  execute,
  type CommandName,
  type CommandOptions,
  type CommandResult,
  DISK_MEBIBYTES_MAX,
  vmName,
} from '../commands.ts'
import { DISK_BUSES, NETWORK_MODELS } from '../own-loader/fields.ts'
import { addScreen } from '../screen/cli.ts'
import { warningLine } from './warning-line.ts'
import { standbysOption } from './standbys-option.ts'
import type { ChangeOptions } from './vm-change.ts'
import { addCreate } from './vm-create.ts'
import { addVerify } from './vm-verify.ts'

interface ProtectOptions extends NodeOptions {
  readonly backups: number
}

interface ConsoleOptions extends NodeOptions {
  readonly follow?: boolean
}

/** How long one request waits for new console output. */
const WAIT_SECONDS = 5

export type Vm = CommandResult<'vm.list'>['vms'][number]
type Here = NonNullable<CommandResult<'vm.show'>['here']>
type ChangeName =
  `vm.${'change' | 'start' | 'stop' | 'reboot' | 'protect' | 'migrate' | 'failover'}`

/** Adds `mycelium vm` with its subcommands. */
export const addVm: AddCommand = (program, act) => {
  const vm = program.command('vm').description('Manage highly available virtual machines')
  addCreate(vm, act)
  addNodeOptions(addDefaultCommand(vm, 'list').description("List the network's VMs")).action(
    act(list),
  )
  const show = vm
    .command('show')
    .description("Show a VM's status, with details from its host on this node")
    .argument('<name>', 'VM name')
  addNodeOptions(show).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(show.args[0] ?? '', vmName)
      const { signal } = context
      const shown = await execute('vm.show', { name }, { paths: pathsOf(options), signal })
      context.result('mycelium.vm.show/1', shown, () => renderVm(shown, context.typed))
      return EXIT_OK
    }),
  )
  const console = vm
    .command('console')
    .description("Print a VM's committed console output, wherever it runs")
    .argument('<name>', 'VM name')
    .option('--follow', 'keep printing new output, across failovers, until Ctrl-C')
  addNodeOptions(printVerbatim(console)).action(
    act(async (options: ConsoleOptions, context) => {
      const name = checkArgument(console.args[0] ?? '', vmName)
      return await printConsole(name, options, context)
    }),
  )
  addScreen(vm, act)
  addChanges(vm, act)
  addReboot(vm, act)
  addChange(vm, act)
  addRules(vm, act)
  addConnect(vm, act)
  addVerify(vm, act)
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
    const part: CommandResult<'vm.console'> = await execute('vm.console', input, init)
    const { lines, missed, node = last?.node } = part
    if (last && node !== last.node) progress(`${name} runs on ${node} now`)
    if (missed > 0) progress(`${missed} lines before these are not kept any more`)
    if (lines.length > 0 || !follow) result('mycelium.vm.console/1', part, () => lines.map(plain))
    last = { ...part, ...(node !== undefined && { node }) }
  } while (follow && !signal.aborted)
  return EXIT_OK
}

/** Removes a guest's colors and tabs, which would be hard to read when they are escaped. */
function plain(line: string): string {
  return stripVTControlCharacters(line).replaceAll('\t', '  ')
}

async function list(
  options: NodeOptions,
  { signal, result, typed }: CommandContext,
): Promise<number> {
  const { vms } = await execute('vm.list', {}, { paths: pathsOf(options), signal })
  result('mycelium.vm.list/1', { vms }, () =>
    vms.length === 0
      ? [typed('there is no VM: mycelium vm create NAME --image redis')]
      : renderVms(vms, typed),
  )
  return EXIT_OK
}

function addChanges(vm: Command, act: Act): void {
  const start = vm.command('start').description('Boot a stopped VM').argument('<name>', 'VM name')
  addNodeOptions(start).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(start.args[0] ?? '', vmName)
      return await change('vm.start', { name }, options, context)
    }),
  )
  const stop = vm
    .command('stop')
    .description('Stop a VM on all its hosts and discard its memory')
    .argument('<name>', 'VM name')
    .option(
      '--force',
      'wait neither for its operating system nor for hosts; a host that is cut off may serve on',
    )
  addNodeOptions(stop).action(
    act(async ({ force, ...options }: NodeOptions & { readonly force?: true }, context) => {
      const name = checkArgument(stop.args[0] ?? '', vmName)
      return await change('vm.stop', { name, ...(force && { force }) }, options, context)
    }),
  )
  const protect = vm
    .command('protect')
    .description('Change the number of standbys of a running VM')
    .argument('<name>', 'VM name')
    .addOption(standbysOption().makeOptionMandatory())
  addNodeOptions(protect).action(
    act(async ({ backups, ...options }: ProtectOptions, context) => {
      const name = checkArgument(protect.args[0] ?? '', vmName)
      return await change('vm.protect', { name, backups }, options, context)
    }),
  )
  const migrate = vm
    .command('migrate')
    .description('Live-migrate a VM to another node; with --survive disk it reboots there')
    .argument('<name>', 'VM name')
    .option('--to <node>', 'target node (default: a standby)')
  addNodeOptions(migrate).action(
    act(async ({ to, ...options }: NodeOptions & { readonly to?: string }, context) => {
      const name = checkArgument(migrate.args[0] ?? '', vmName)
      const input = { name, ...(to !== undefined && { to: checkArgument(to, nodeNameOrId) }) }
      return await change('vm.migrate', input, options, context)
    }),
  )
  const failover = vm
    .command('failover')
    .description("Kill a VM's active host so that a standby takes over, to test clients")
    .argument('<name>', 'VM name')
  addNodeOptions(failover).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(failover.args[0] ?? '', vmName)
      return await change('vm.failover', { name }, options, context)
    }),
  )
  const remove = vm
    .command('delete')
    .description('Delete a stopped VM and its disk')
    .argument('<name>', 'VM name')
  addNodeOptions(remove).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(remove.args[0] ?? '', vmName)
      const { signal } = context
      await execute('vm.delete', { name }, { paths: pathsOf(options), signal })
      context.result('mycelium.vm.delete/1', { name }, () => [`${name} is deleted`])
      return EXIT_OK
    }),
  )
}

function addReboot(vm: Command, act: Act): void {
  const reboot = vm
    .command('reboot')
    .description('Shut down a VM with its own loader, and boot it again')
    .argument('<name>', 'VM name')
  addNodeOptions(reboot).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(reboot.args[0] ?? '', vmName)
      return await change('vm.reboot', { name }, options, context)
    }),
  )
}

function addChange(vm: Command, act: Act): void {
  const command = vm
    .command('change')
    .description("Change a VM's hardware and keep its disk; a running one reboots")
    .argument('<name>', 'VM name')
    .option('--memory <MiB>', 'guest memory', integer(64, 1_048_576))
    .option('--cpus <count>', 'number of guest CPUs', integer(1, 255))
    .option('--disk <MiB>', 'larger disk size', integer(1, DISK_MEBIBYTES_MAX))
    .addOption(new Option('--disk-bus <bus>', 'disk controller').choices(DISK_BUSES))
    .addOption(new Option('--nic <model>', 'network card').choices(NETWORK_MODELS))
  addNodeOptions(command).action(
    act(async (options: ChangeOptions, context) => {
      const name = checkArgument(command.args[0] ?? '', vmName)
      const changed = await (await import('./vm-change.ts')).changeVm(name, options, context)
      context.result('mycelium.vm.change/1', changed, () => renderVms([changed.vm], context.typed))
      return EXIT_OK
    }),
  )
}

function addRules(vm: Command, act: Act): void {
  const command = vm
    .command('rules')
    .description('Show or change which machines may host a VM or a project')
    .argument('<name>', 'VM name')
  addNodeOptions(addRuleOptions(command)).action(
    act(async (options: NodeOptions & PlacementRules, context) => {
      const name = checkArgument(command.args[0] ?? '', vmName)
      const rules = rulesIn(options)
      const init = { paths: pathsOf(options), signal: context.signal }
      const { vm } = await (rules
        ? execute('vm.rules', { name, rules }, init)
        : execute('vm.show', { name }, init))
      const lines = [
        `rules of ${name}: ${describeRules(vm.rules)}`,
        ...(rules ? ['Nothing has moved. To apply them now: mycelium rebalance'] : []),
      ]
      context.result('mycelium.vm.rules/1', { vm }, () => lines.map((line) => context.typed(line)))
      return EXIT_OK
    }),
  )
}

function addConnect(vm: Command, act: Act): void {
  const connect = vm
    .command('connect')
    .description('Give a clone a route out of its subnet; a running one reboots')
    .argument('<name>', 'VM name')
  addNodeOptions(connect).action(
    act(async (options: NodeOptions, context) => {
      const name = checkArgument(connect.args[0] ?? '', vmName)
      return await change('vm.change', { name, connect: true }, options, context)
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
  const { vm } = await execute<CommandName & Name>(command, input, {
    paths: pathsOf(options),
    signal,
  })
  context.result(`mycelium.${command}/1`, { vm }, () => renderVms([vm], context.typed))
  return EXIT_OK
}

export function renderVms(vms: readonly Vm[], typed: CommandContext['typed']): readonly string[] {
  return renderTable(
    ['NAME', 'STATE', 'ADDRESS', 'NODE', 'STANDBYS', 'MEMORY', 'IMAGE', 'MESSAGE'],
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
    ...renderDevices(vm),
    ...renderVolume(vm).map((line) => typed(line)),
    ...(vm.rules ? ['', `rules: ${describeRules(vm.rules)}`] : []),
    ...renderUnable(vm),
    ...(vm.warnings ? ['', ...vm.warnings.map(warningLine)] : []),
    ...(vm.unreachable === undefined ? [] : ['', `unreachable from here: ${vm.unreachable}`]),
    ...(here ? ['', `here: ${here.role}, ${here.text}`, ...renderPace(here)] : []),
    ...(takeover ? [`taken over at epoch ${takeover.epoch}`] : []),
    ...(output.length > 0 ? ['', ...output.map(plain)] : []),
  ]
}

function renderDevices(vm: Vm): readonly string[] {
  const { firmware, diskMebibytes, diskBus = 'virtio', networkModel = 'virtio' } = vm
  if (firmware === undefined) return []
  return ['', `firmware ${firmware}, ${diskBus} disk of ${diskMebibytes} MiB, ${networkModel} card`]
}

function renderVolume({ volume }: Vm): readonly string[] {
  if (volume === undefined) return []
  const { name, mebibytes, isEncrypted } = volume
  const size = `${mebibytes} MiB${isEncrypted ? ', encrypted' : ''}`
  return ['', `disk: ${size}; its replicas: mycelium volume show ${name}`]
}

function renderUnable({ name, unable = [] }: Vm): readonly string[] {
  if (unable.length === 0) return []
  return ['', ...unable.map(({ node, why }) => `${node} cannot take over ${name}: ${why}`)]
}

function renderPace({ pace, pauseMs, lagMs, tier }: Here): readonly string[] {
  if (pace === undefined || pauseMs === undefined || lagMs === undefined) return []
  const slowed = `slowed down by ${Math.round(100 * pace.intensity)} %`
  const [pause, lag] = [pauseMs, lagMs].map((ms) => `${ms.toFixed(1)} ms`)
  return [
    `checkpoints: ${pause} pause, replicated after ${lag}${tier ? `, tier ${tier}` : ''}`,
    `pace: ${pace.state}, ${slowed}, latency ${pace.profile}`,
  ]
}
