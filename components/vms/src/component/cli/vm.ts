import { EXIT_FAILED, EXIT_OK, nodeNameOrId } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addNodeOptions,
  type AddPlainCommand,
  addRuleOptions,
  checkArgument,
  type CommandContext,
  integer,
  type NodeOptions,
  pathsOf,
  plainCommands,
  printVerbatim,
  renderDuration,
  rulesIn,
  yesOption,
} from '@mycelium/component/cli'
import { describeRules, type PlacementRules } from '@mycelium/component/core'
import { vmName } from '@mycelium/lan'
import { type Command, Option } from 'commander'
import { type CommandResult, execute, VM_COMMANDS } from '../commands.ts'
import { DISK_MEBIBYTES_MAX } from '../../schemas/vm-schemas.ts'
import { DISK_BUSES, NETWORK_MODELS } from '../../schemas/own-loader.ts'
import { addScreen } from './screen/cli.ts'
import { maxDelayOption } from './max-delay-option.ts'
import { standbysOption } from './standbys-option.ts'
import type { ChangeOptions } from './vm-change.ts'
import type { Vm } from './render-vms.ts'
import { addCreate } from './vm-create.ts'
import { addScrub } from './vm-scrub.ts'
import { addVerify } from './vm-verify.ts'

interface ConsoleOptions extends NodeOptions {
  readonly follow?: boolean
}

/** How long one request waits for new console output. */
const WAIT_SECONDS = 5

type AddPlain = AddPlainCommand<typeof VM_COMMANDS>

const loadRenderers = () => import('./render-vms.ts')

const NAMED = { arguments: { name: ['<name>', 'VM name', vmName] } } as const
/** A command that changes one VM, and prints it. */
const CHANGE = {
  ...NAMED,
  value: ({ vm }: { readonly vm: Vm }) => ({ vm }),
  loadLines: async () => (await loadRenderers()).renderChanged,
}

/** Adds `mycelium vm` with its subcommands. */
export const addVm: AddCommand = (program, act) => {
  const vm = program.command('vm').description('Manage highly available virtual machines')
  addCreate(vm, act)
  const add = plainCommands(vm, act, VM_COMMANDS)
  add('vm.list', {
    isDefault: true,
    description: "List the network's VMs",
    loadLines: async () => (await loadRenderers()).renderList,
  })
  add('vm.show', {
    ...NAMED,
    description: "Show a VM's status, with details from its host on this node",
    input: ({ name }) => ({ name, withUsage: true }),
    loadLines: async () => (await loadRenderers()).renderVm,
  })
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
  addChanges(add)
  addChange(vm, act)
  addRules(vm, act)
  add('vm.change', {
    ...CHANGE,
    word: 'connect',
    description: 'Give a clone a route out of its subnet; a running one reboots',
    input: ({ name }) => ({ name, connect: true as const }),
  })
  addVerify(add)
  addScrub(add)
  addOlderCopies(add)
}

async function printConsole(
  name: string,
  { follow = false, ...options }: ConsoleOptions,
  { signal, result, progress }: CommandContext,
): Promise<number> {
  const init = { paths: pathsOf(options), signal }
  const { plain } = await loadRenderers()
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

function addChanges(add: AddPlain): void {
  add('vm.start', { ...CHANGE, description: 'Boot a stopped VM' })
  add('vm.stop', {
    ...CHANGE,
    description: 'Stop a VM on all its hosts and discard its memory',
    options: [
      [
        '--force',
        'wait neither for its operating system nor for hosts; a host that is cut off may serve on',
      ],
    ],
  })
  add('vm.protect', {
    ...CHANGE,
    description: 'Change the number of standbys of a running VM',
    options: [standbysOption().makeOptionMandatory()],
  })
  add('vm.migrate', {
    ...CHANGE,
    description: 'Live-migrate a VM to another node; with --survive disk it reboots there',
    options: [
      ['--to <node>', 'target node (default: a standby)', (to) => checkArgument(to, nodeNameOrId)],
    ],
  })
  add('vm.failover', {
    ...CHANGE,
    description: "Kill a VM's active host so that a standby takes over, to test clients",
  })
  add('vm.delete', {
    ...NAMED,
    description: 'Delete a stopped VM and its disk',
    value: (_, input) => input,
    sentence: (_, { name }) => `${name} is deleted`,
  })
  add('vm.reboot', {
    ...CHANGE,
    description: 'Shut down a VM with its own loader, and boot it again',
  })
}

function addOlderCopies(add: AddPlain): void {
  const node = (text: string): string => checkArgument(text, nodeNameOrId)
  add('vm.accept-loss', {
    ...NAMED,
    options: [
      ['--from <node>', 'node whose copy to use (default: the most recent copy)', node],
      ['--force', 'do not wait for its hosts; one that is cut off may serve on'],
    ],
    lines: ({ vm: { name }, node: from, ageMs }) => [
      `${name} boots from the copy of its disk on ${from}`,
      `That copy was last written ${renderDuration(ageMs)} ago, and lacks all later writes.`,
      'If a machine returns with a newer copy, it sets that aside.',
    ],
  })
  add('vm.delete-copy', {
    ...NAMED,
    options: [
      new Option('--on <node>', 'node that has the copies').argParser(node).makeOptionMandatory(),
    ],
    lines: ({ folders }, _, { on }) => folders.map((folder) => `${folder} on ${on} is deleted`),
  })
}

function addChange(vm: Command, act: Act): void {
  const command = vm
    .command('change')
    .description('Change a VM and keep its disk; a running one reboots for new hardware')
    .argument('<name>', 'VM name')
    .option('--memory <MiB>', 'guest memory', integer(64, 1_048_576))
    .option('--cpus <count>', 'number of guest CPUs', integer(1, 255))
    .option('--disk <MiB>', 'larger disk size', integer(1, DISK_MEBIBYTES_MAX))
    .addOption(new Option('--disk-bus <bus>', 'disk controller').choices(DISK_BUSES))
    .addOption(new Option('--nic <model>', 'network card').choices(NETWORK_MODELS))
    .addOption(maxDelayOption())
    .addOption(yesOption('do not ask at a terminal'))
  addNodeOptions(command).action(
    act(async (options: ChangeOptions, context) => {
      const name = checkArgument(command.args[0] ?? '', vmName)
      const changed = await (await import('./vm-change.ts')).changeVm(name, options, context)
      if (changed === undefined) return EXIT_FAILED
      const { renderChanged } = await loadRenderers()
      context.result('mycelium.vm.change/1', changed, () => renderChanged(changed, context.typed))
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
