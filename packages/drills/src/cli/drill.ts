import { resolve } from 'node:path'
import { EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addPlaceOptions,
  type CommandContext,
  findNode,
  integer,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { failOverProject } from '@mycelium/compose/component'
import { type Command, InvalidArgumentError, Option } from 'commander'
import type { ContainedDrills } from '../drill/contained.ts'
import {
  type Death,
  DEATHS,
  DEATHS_OF_DISK,
  DEATHS_OF_PAIR,
  DEATHS_OF_RUNNING,
  DEATHS_OF_TWO,
  type FailoverInit,
} from '../drill/failover-options.ts'
import { describeFailovers } from '../drill/failover-report.ts'
import { HEALTH_FAULTS, ROLES } from '../drill/health/options.ts'
import { describeHealth } from '../drill/health/report.ts'
import { describeMajority } from '../drill/majority-report.ts'
import {
  type NetworkDrillInit,
  NODES_MAX,
  NODES_MIN,
  type PrimaryDrillInit,
} from '../drill/options.ts'
import {
  PAIR_FAULTS,
  type PairDrillInit,
  WEATHERS,
  WEATHERS_IN_TURN,
} from '../drill/pair-options.ts'
import { describePair } from '../drill/pair-report.ts'
import { DEATHS_OF_PROJECT } from '../drill/project/options.ts'
import { describeProject } from '../drill/project/report.ts'
import { describeReboots } from '../drill/reboot-report.ts'
import { renderNetworkReport, renderPrimaryReport } from '../drill/report.ts'
import { describeService } from '../drill/service-report.ts'
import { VOLUME_DEATHS } from '../drill/volume-options.ts'
import { describeVolume } from '../drill/volume-report.ts'
import { addMemoryDrill } from './drill-memory.ts'

const KINDS = Object.keys(DEATHS) as readonly Death[]
const OF_OWN_VM = [
  'two',
  'survive',
  'kills',
  'deaths',
  'seconds',
  'backups',
  'ttl',
  'delay',
  'mbit',
  'qemu',
]

/** Adds `mycelium drill`. */
export const addDrill: AddCommand = (program, act) => {
  const drill = program
    .command('drill')
    .description('Breaks things on purpose, and proves that they heal.')
  drill
    .command('network')
    .description('Forms a network of daemons on this machine, attacks it, and kills some of it.')
    .option('--nodes <count>', 'how many', integer(NODES_MIN, NODES_MAX), 5)
    .addOption(slack())
    .action(act(network))
  addState(drill, act)
  drill
    .command('majority')
    .description('Kills most of a network under a database, which boots again with all it flushed.')
    .addOption(slack())
    .action(act(contained('majority', describeMajority)))
  drill
    .command('service')
    .description(
      'Kills links, a relay and a machine under a download from a service, and its WebSocket.',
    )
    .addOption(slack())
    .action(act(contained('service', describeService)))
  addMemoryDrill(drill, act)
  addFailover(drill, act)
  addVolume(drill, act)
  addProject(drill, act)
  addHealth(drill, act)
}

function addHealth(drill: Command, act: Act): void {
  const each = (flags: string, what: string, known: object): Option =>
    new Option(flags, `${what}: ${Object.keys(known).join(', ')}`)
      .argParser(listOf(known))
      .default(Object.keys(known), 'each of them')
  drill
    .command('health')
    .description('Injects silent faults into daemons, and checks that every node names them.')
    .addOption(each('--faults <list>', 'which ones', HEALTH_FAULTS))
    .addOption(each('--roles <list>', 'on which node', ROLES))
    .addOption(slack())
    .action(act(contained('health', describeHealth)))
}

function addState(drill: Command, act: Act): void {
  const ofTwo = (flags: string, words: string): Option =>
    new Option(flags, `of --two: ${words}`).implies({ two: true }).conflicts('nodes')
  drill
    .command('state')
    .description('Kills, freezes and cuts off keepers of the shared state while clients use it.')
    .addOption(new Option('--nodes <count>', 'how many').choices(['3', '5']).default('3'))
    .addOption(new Option('--two', 'two machines, and a place as third voter').conflicts('nodes'))
    .addOption(ofTwo('--faults <count>', 'how many').argParser(integer(1, 10_000)).default(12))
    .addOption(
      ofTwo('--kinds <list>', 'of faults, in turn')
        .argParser(listOf(PAIR_FAULTS))
        .default(Object.keys(PAIR_FAULTS), Object.keys(PAIR_FAULTS).join()),
    )
    .addOption(
      ofTwo('--place <list>', 'how the place is, in turn')
        .argParser(listOf(WEATHERS))
        .default(WEATHERS_IN_TURN, WEATHERS_IN_TURN.join()),
    )
    .option('--history <file>', 'what clients saw, as lines of JSON; must not exist yet')
    .addOption(slack())
    .action(act(state))
}

function addFailover(drill: Command, act: Act): void {
  const command = drill
    .command('failover')
    .description('Protects a VM with Redis in it, and lets the machines die that run it.')
    .argument('[project]', 'one of your own instead: its running copy is killed, once')
    .option('--running', 'in the network of this node, instead of one of its own')
    .addOption(
      new Option(
        '--two',
        'two machines and a place vote, and either dies, whichever leads',
      ).conflicts(['running', 'backups', 'qemu']),
    )
    .addOption(
      new Option('--survive <what>', 'disk: PostgreSQL on a volume, which boots again')
        .choices(['memory', 'disk'])
        .default('memory'),
    )
    .option('--kills <count>', 'how many', integer(0, 10_000), 5)
    .addOption(
      new Option('--deaths <list>', `kinds, one after the other: ${KINDS.join(', ')}`)
        .argParser(listOf(DEATHS))
        .default(undefined, 'all that one backup, or a running network, is there for'),
    )
    .option('--seconds <count>', 'of work before each', integer(1, 86_400), 3)
    .option('--backups <count>', 'machines that hold a copy', integer(1, 4), 1)
    .addOption(
      new Option('--ttl <ms>', "of the VM's lease")
        .argParser(integer(500, 60_000))
        .default(undefined, 'that of vm create')
        .conflicts('running'),
    )
    .option('--delay <ms>', 'from one machine to another, one way', integer(0, 1_000), 0)
    .option('--mbit <count>', 'that each can send, where there is a delay', integer(1, 1_000), 100)
    .addOption(
      new Option(
        '--qemu <folders>',
        'with other versions of it, as a,b: machines take these and the installed one in turn',
      )
        .argParser((text) => text.split(',').map((folder) => resolve(folder)))
        .default([], 'all have the one that is installed'),
    )
    .addOption(slack())
  addPlaceOptions(command).action(
    act(async (options: FailoverOptions, context) => {
      const [name] = command.args
      if (name === undefined) return await failover(options, context)
      const isGiven = (key: string): boolean => command.getOptionValueSource(key) === 'cli'
      const odd = OF_OWN_VM.find(isGiven)
      if (odd) throw new UsageError(`--${odd} is for the drill's own VM, not for ${name}`)
      return await failOverProject(name, await findNode(options, context), context)
    }),
  )
}

function addProject(drill: Command, act: Act): void {
  const known = Object.fromEntries(DEATHS_OF_PROJECT.map((death) => [death, DEATHS[death]]))
  drill
    .command('project')
    .description('Deploys a Compose project on two machines, and lets them die while it is in use.')
    .option('--kills <count>', 'how many', integer(0, 10_000), 3)
    .addOption(
      new Option('--deaths <list>', `kinds, one after the other: ${DEATHS_OF_PROJECT.join(', ')}`)
        .argParser(listOf(known))
        .default(DEATHS_OF_PROJECT, 'each of them'),
    )
    .option('--seconds <count>', 'of work before each', integer(1, 86_400), 3)
    .option('--no-power-cut', 'leave out the end, at which both machines lose power')
    .addOption(slack())
    .action(act(contained('project', describeProject)))
}

function addVolume(drill: Command, act: Act): void {
  const kinds = Object.keys(VOLUME_DEATHS)
  drill
    .command('volume')
    .description('Lets the owner and the copies of a volume die while its disk is in use.')
    .option('--two', 'two machines, and a place as third voter')
    .option('--kills <count>', 'how many', integer(1, 10_000), kinds.length)
    .addOption(
      new Option('--deaths <list>', `kinds, one after the other: ${kinds.join(', ')}`)
        .argParser(listOf(VOLUME_DEATHS))
        .default(kinds, 'each of them'),
    )
    .option('--ttl <ms>', "of the volume's lease", integer(3_000, 30_000), 3_500)
    .option('--seed <number>', 'of writes, victims and moments', integer(0), 1)
    .addOption(slack())
    .action(act(contained('volume', describeVolume)))
}

interface FailoverOptions extends Omit<FailoverInit, 'deaths'>, NodeOptions {
  readonly deaths?: readonly Death[]
  readonly running?: boolean
  readonly survive: 'memory' | 'disk'
}

/** With `-o json` the result is a {@link FailoverReport} with its schema. */
async function failover(options: FailoverOptions, context: CommandContext): Promise<number> {
  if (options.survive === 'disk') return await reboot(options, context)
  const { running = false, two = false } = options
  const { deaths = two ? DEATHS_OF_TWO : running ? DEATHS_OF_RUNNING : DEATHS_OF_PAIR } = options
  if (two && deaths.some((death) => !DEATHS_OF_TWO.includes(death))) {
    throw new UsageError(`--two has deaths ${DEATHS_OF_TWO.join(', ')}`)
  }
  const init = { ...options, deaths }
  if (deaths.includes('both') && options.backups < 2) {
    throw new UsageError('--deaths both needs --backups 2: one more must live')
  }
  if (running) checkRunning(init)
  else if (options.dataDir ?? options.configDir) {
    throw new UsageError('--data-dir and --config-dir name the node of --running')
  }
  const { runFailovers } = await import('../drill/run-failovers.ts')
  const paths = running ? pathsOf(await findNode(options, context)) : undefined
  const report = await runFailovers(init, context, paths)
  context.result('mycelium.drill.failover/1', report, () => describeFailovers(report))
  return report.ok ? EXIT_OK : EXIT_FAILED
}

async function reboot(options: FailoverOptions, context: CommandContext): Promise<number> {
  const { deaths = DEATHS_OF_DISK, running, two, ttl, delay, qemu, dataDir, configDir } = options
  if (running || two || ttl || delay > 0 || qemu.length > 0 || (dataDir ?? configDir)) {
    throw new UsageError('--survive disk takes only --kills, --deaths, --seconds and --backups')
  }
  if (deaths.some((death) => !DEATHS_OF_DISK.includes(death))) {
    throw new UsageError(`--survive disk has deaths ${DEATHS_OF_DISK.join(', ')}`)
  }
  return await contained('reboot', describeReboots)({ ...options, deaths }, context)
}

/** Machines that others use are not killed, and not slowed down. */
function checkRunning({ deaths, delay, qemu }: FailoverInit): void {
  const other = deaths.find((death) => !DEATHS_OF_RUNNING.includes(death))
  if (other !== undefined) {
    const possible = DEATHS_OF_RUNNING.join(' and ')
    throw new UsageError(`--running has deaths ${possible}: ${other} needs machines of its own`)
  }
  if (qemu.length > 0) throw new UsageError('--qemu is for machines of its own, without --running')
  if (delay > 0) throw new UsageError('--delay is for machines of its own, without --running')
}

/** Reads names of `known`, with commas between them. */
function listOf(known: object): (text: string) => readonly string[] {
  return (text) => {
    const names = text.split(',').map((name) => name.trim())
    const unknown = names.find((name) => !Object.hasOwn(known, name))
    if (unknown === undefined) return names
    const all = Object.keys(known).join(', ')
    throw new InvalidArgumentError(`There is no "${unknown}"; there are ${all}.`)
  }
}

function slack(): Option {
  return new Option('--slack <factor>', 'by which what is promised is stretched')
    .argParser(factor)
    .default(1)
    .hideHelp()
}

interface StateOptions extends Omit<PrimaryDrillInit, 'nodes'>, PairDrillInit {
  readonly two?: boolean
  readonly nodes: '3' | '5'
}

/** With `-o json` the result is a {@link PrimaryReport} with its schema. */
async function state(options: StateOptions, context: CommandContext): Promise<number> {
  if (options.two) return await contained('pair', describePair)(options, context)
  const { drillPrimary } = await import('../drill/primary.ts')
  const report = await drillPrimary({ ...options, nodes: options.nodes === '3' ? 3 : 5 }, context)
  context.result('mycelium.drill.state/1', report, () => renderPrimaryReport(report))
  return report.ok ? EXIT_OK : EXIT_FAILED
}

/** With `-o json` the result is what the drill reports, with its schema. */
function contained<Drill extends Exclude<keyof ContainedDrills, 'failover'>>(
  drill: Drill,
  describe: (report: ContainedDrills[Drill]['report']) => readonly string[],
) {
  return async (
    init: ContainedDrills[Drill]['init'],
    { signal, progress, result }: CommandContext,
  ): Promise<number> => {
    const { drillContained } = await import('../drill/contained.ts')
    const report = await drillContained(drill, init, { signal, note: progress, show: progress })
    result(`mycelium.drill.${drill}/1`, report, () => describe(report))
    return report.ok ? EXIT_OK : EXIT_FAILED
  }
}

/** With `-o json` the result is a {@link NetworkReport} with its schema. */
async function network(init: NetworkDrillInit, context: CommandContext): Promise<number> {
  const { drillNetwork } = await import('../drill/network.ts')
  const report = await drillNetwork(init, context)
  context.result('mycelium.drill.network/1', report, () => renderNetworkReport(report))
  return report.ok ? EXIT_OK : EXIT_FAILED
}

function factor(text: string): number {
  const value = Number(text)
  if (value >= 0 && value <= 100) return value
  throw new InvalidArgumentError('It must be a number from 0 to 100.')
}
