import { nodeNameOrId } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addNodeOptions,
  type AddPlainCommand,
  addRuleOptions,
  checkArgument,
  commandAction,
  type CommandAction,
  integer,
  lazyActions,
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
import { DISK_MEBIBYTES_MAX, VERIFIED_CHECKPOINTS } from '../../schemas/vm-schemas.ts'
import { DISK_BUSES, NETWORK_MODELS } from '../../schemas/own-loader.ts'
import { describeScrub } from '../../schemas/disk-scrub.ts'
import { addScreen } from './screen/cli.ts'
import { maxDelayOption } from './max-delay-option.ts'
import { standbysOption } from './standbys-option.ts'
import type { Vm } from './render-vms.ts'
import { addCreate } from './vm-create.ts'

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
  addNodeOptions(printVerbatim(console)).action(commandAction(act, printConsole))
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
  addComparisons(add)
  addOlderCopies(add)
}

const printConsole: CommandAction<{ follow?: true }> = async (
  { follow },
  context,
  [given = ''],
) => {
  const name = checkArgument(given, vmName)
  const { signal, result, progress } = context
  const { plain } = await loadRenderers()
  let last: CommandResult<'vm.console'> | undefined
  do {
    const input = {
      name,
      ...(last && { after: last.next }),
      ...(follow && { waitSeconds: WAIT_SECONDS }),
    }
    const part: CommandResult<'vm.console'> = await execute('vm.console', input, context)
    const { lines, missed, node = last?.node } = part
    if (last && node !== last.node) progress(`${name} runs on ${node} now`)
    if (missed > 0) progress(`${missed} lines before these are not kept any more`)
    if (lines.length > 0 || !follow) result('mycelium.vm.console/1', part, () => lines.map(plain))
    last = { ...part, ...(node !== undefined && { node }) }
  } while (follow && !signal.aborted)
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

function addComparisons(add: AddPlain): void {
  const { usual, max } = VERIFIED_CHECKPOINTS
  const help = 'number of checkpoints to compare; each pauses the VM to read all its memory'
  add('vm.verify', {
    ...NAMED,
    description: "Compare a local VM's memory with its standbys, page by page",
    options: [['--checkpoints <count>', help, integer(1, max), usual]],
    sentence: describeVerified,
    isFailure: ({ differingPagesMax }) => differingPagesMax > 0,
  })
  add('vm.scrub', {
    ...NAMED,
    description: "Compare a VM's disk with those of its standbys, and repair differences",
    sentence: ({ name, scrub }) => `the disks of ${name} were compared: ${describeScrub(scrub)}`,
    isFailure: ({ scrub }) => scrub.lostBytes > 0 || scrub.failure !== undefined,
  })
}

function describeVerified(found: CommandResult<'vm.verify'>): string {
  const { name, tier, checkpoints, differingPagesMax } = found
  const compared = `${checkpoints} checkpoint${checkpoints === 1 ? '' : 's'}, tier ${tier}`
  if (differingPagesMax === 0) return `${name}: every page is equal on its standbys (${compared})`
  return (
    `${name}: pages that differ on its standbys: ${differingPagesMax} (${compared}). ` +
    'A takeover would damage the guest. Stop and start the VM, and report this.'
  )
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
  addNodeOptions(command).action(lazyActions(act, () => import('./vm-change.ts'))('changeVm'))
}

function addRules(vm: Command, act: Act): void {
  const command = vm
    .command('rules')
    .description('Show or change which machines may host a VM or a project')
    .argument('<name>', 'VM name')
  addNodeOptions(addRuleOptions(command)).action(
    commandAction(act, async (options: PlacementRules, context, [given = '']) => {
      const name = checkArgument(given, vmName)
      const rules = rulesIn(options)
      const { vm } = await (rules
        ? execute('vm.rules', { name, rules }, context)
        : execute('vm.show', { name }, context))
      const lines = [
        `rules of ${name}: ${describeRules(vm.rules)}`,
        ...(rules ? ['Nothing has moved. To apply them now: mycelium rebalance'] : []),
      ]
      context.result('mycelium.vm.rules/1', { vm }, () => lines.map((line) => context.typed(line)))
    }),
  )
}
