/** The `mycelium drill` command and its subcommands. */
import { resolve } from 'node:path'
import { UsageError } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addPlaceOptions,
  type CommandContext,
  findNode,
  integer,
  lazyActions,
  RenamedOption,
} from '@mycelium/component/cli'
import { ENGINES } from '@mycelium/storage/component'
import { failOverProject } from '@mycelium/compose/component'
import { type Command, Option } from 'commander'
import type { ContainedDrills } from '../drill/contained.ts'
import { DEATHS } from '../drill/failover-options.ts'
import { HEALTH_FAULTS, ROLES } from '../drill/health/options.ts'
import { SOAK_STEPS, UPGRADE_STEPS } from '../drill/maintenance/options.ts'
import { NODES_MAX, NODES_MIN } from '../drill/options.ts'
import { PAIR_FAULTS, WEATHERS, WEATHERS_IN_TURN } from '../drill/pair-options.ts'
import { PROCESS_DEATHS } from '../drill/process/options.ts'
import { DEATHS_OF_PROJECT } from '../drill/project/options.ts'
import { SICK_FAULTS } from '../drill/sick/faults.ts'
import { DEATHS_ON_CEPH, VOLUME_DEATHS, type VolumeDrillInit } from '../drill/volume-options.ts'
import { OPERATIONS, VICTIMS } from '../drill/week/options.ts'
import type { FailoverOptions } from './drill-actions.ts'
import { addMemoryDrill } from './drill-memory.ts'
import { decimal, listOf, listOption, slack } from './drill-options.ts'
import type { DescribedDrill } from './report-lines.ts'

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
  'loss',
  'qemu',
]

const loadActions = () => import('./drill-actions.ts')

/** Adds a drill that runs in its own namespaces. */
type AddContained = (name: DescribedDrill, description: string) => Command

/** Adds `mycelium drill`. */
export const addDrill: AddCommand = (program, act) => {
  const drill = program.command('drill').description('Inject failures and verify recovery')
  const add: AddContained = (name, description) =>
    drill
      .command(name)
      .description(description)
      .action(act(contained(name)))
  drill
    .command('network')
    .description('Start a local test network, attack it and kill some of its nodes')
    .option('--nodes <count>', 'number of nodes', integer(NODES_MIN, NODES_MAX), 5)
    .addOption(slack())
    .action(lazyActions(act, loadActions)('network'))
  addState(drill, act)
  for (const [name, description] of [
    ['majority', 'Kill most nodes under a database and check that flushed data survives'],
    ['service', 'Kill links, a relay and a machine during a download and a WebSocket session'],
    ['rebalance', 'Have rebalance --load separate two busy guests on one of three machines'],
  ] as const)
    add(name, description).addOption(slack())
  addMemoryDrill(drill, act)
  addFailover(drill, act)
  addVolume(drill, act)
  addProject(add)
  addProcess(add)
  addHealth(add)
  add('backup', 'Back a network up, lose all its machines, recover it and compare')
    .option('--project', 'lose a Compose project too, besides an encrypted volume')
    .addOption(slack())
  addMaintenance(add)
  addWeek(add)
}

function addMaintenance(add: AddContained): void {
  const known = Object.fromEntries([...SOAK_STEPS, ...UPGRADE_STEPS].map((step) => [step, step]))
  const addStepped = (name: DescribedDrill, steps: readonly string[], about: string): Command =>
    add(name, about)
      .addOption(listOption('--steps <list>', 'kinds of steps', known).default(steps, steps.join()))
      .option('--no-guest', 'use a client of the shared state instead of a Compose project')
      .addOption(slack())
  addStepped(
    'upgrade',
    UPGRADE_STEPS,
    'Upgrade three machines under load, also with bad releases and a power cut',
  )
  addStepped(
    'soak',
    SOAK_STEPS,
    'Mix failures, drains, settings and an upgrade, and count the late answers',
  )
    .option('--minutes <count>', 'duration', decimal(0.01, 10_080), 60)
    .option('--interval <seconds>', 'time from one step to the next', integer(1, 86_400), 300)
    .option('--aim <percent>', 'share of requests to answer within 2 s', decimal(0, 100), 99.9)
    .option('--seed <number>', 'random seed for the order and the targets', integer(0), 1)
}

function addWeek(add: AddContained): void {
  const known = Object.fromEntries(OPERATIONS.map((one) => [one, one]))
  const steps = new Option('--steps <list>', `operations: ${OPERATIONS.join(', ')}`)
  const faults = listOption('--faults <list>', 'what follows each power failure', SICK_FAULTS)
  add('week', "Cut the power during an owner's work, and check the data, verdict and advice")
    .option('--seed <number>', 'random seed for the steps and the failures', integer(1), 1)
    .addOption(steps.argParser(listOf(known)).default(undefined, 'four, by the seed'))
    .addOption(new Option('--victim <role>', 'what loses power in each step').choices(VICTIMS))
    .addOption(faults.default(undefined, 'by the seed, or none with --steps'))
    .addOption(slack())
}

function addHealth(add: AddContained): void {
  const each = (flags: string, what: string, known: object): Option =>
    listOption(flags, what, known).default(Object.keys(known), 'each of them')
  add('health', 'Inject silent faults and check that every node reports them')
    .addOption(each('--faults <list>', 'faults to inject', HEALTH_FAULTS))
    .addOption(each('--roles <list>', 'roles of the nodes to inject them into', ROLES))
    .addOption(slack())
}

function deathsOption(known: object, usual: unknown, usualText = 'each of them'): Option {
  const option = listOption('--deaths <list>', 'failure kinds, used in turn', known)
  return option.default(usual, usualText)
}

function addState(drill: Command, act: Act): void {
  const ofTwo = (flags: string, words: string): Option =>
    new Option(flags, `with --two: ${words}`).implies({ two: true }).conflicts('nodes')
  drill
    .command('state')
    .description('Kill, pause and partition shared state voters under client load')
    .addOption(new Option('--nodes <count>', 'number of nodes').choices(['3', '5']).default('3'))
    .addOption(new Option('--two', 'use two machines and a witness').conflicts('nodes'))
    .addOption(
      ofTwo('--faults <count>', 'number of faults').argParser(integer(1, 10_000)).default(12),
    )
    .addOption(
      ofTwo('--kinds <list>', 'fault kinds, used in turn')
        .argParser(listOf(PAIR_FAULTS))
        .default(Object.keys(PAIR_FAULTS), Object.keys(PAIR_FAULTS).join()),
    )
    .addOption(
      new RenamedOption('--witness <list>', 'with --two: witness conditions, used in turn', {
        formerFlag: '--place',
      })
        .implies({ two: true })
        .conflicts('nodes')
        .argParser(listOf(WEATHERS))
        .default(WEATHERS_IN_TURN, WEATHERS_IN_TURN.join()),
    )
    .option('--history <file>', 'write the client history to this new file as JSON lines')
    .addOption(slack())
    .action(lazyActions(act, loadActions)('state'))
}

function addFailover(drill: Command, act: Act): void {
  const command = drill
    .command('failover')
    .description('Kill the hosts of a protected Redis VM and check each failover')
    .argument('[project]', 'test this project instead, by killing its active instance once')
    .option('--running', "use this node's network instead of a test network")
    .addOption(
      new Option(
        '--two',
        'use two machines and a witness, and fail the leader or the follower',
      ).conflicts(['running', 'backups', 'qemu']),
    )
    .addOption(
      new Option(
        '--survive <what>',
        'what survives a failure; disk tests PostgreSQL rebooting from a volume',
      )
        .choices(['memory', 'disk'])
        .default('memory'),
    )
    .option('--kills <count>', 'number of failures', integer(0, 10_000), 5)
    .addOption(
      deathsOption(DEATHS, undefined, 'all that one standby, or a running network, can tolerate'),
    )
    .option('--seconds <count>', 'seconds of load before each failure', integer(1, 86_400), 3)
    .addOption(
      new RenamedOption('--standbys <count>', 'number of standby machines', {
        formerFlag: '--backups',
      })
        .argParser(integer(1, 4))
        .default(1),
    )
    .addOption(
      new Option('--ttl <ms>', "duration of the VM's lease")
        .argParser(integer(500, 60_000))
        .default(undefined, 'as for vm create')
        .conflicts('running'),
    )
    .option('--delay <ms>', 'one-way network delay between machines', integer(0, 1_000), 0)
    .option('--loss <percent>', 'share of packets lost between machines', integer(1, 50))
    .option(
      '--mbit <count>',
      'bandwidth of each machine in Mbit/s; applies with --delay or --loss',
      integer(1, 1_000),
      100,
    )
    .addOption(
      new Option(
        '--qemu <dirs>',
        'directories of other QEMU versions (a,b), used in turn with the installed one',
      )
        .argParser((text) => text.split(',').map((folder) => resolve(folder)))
        .default([], 'only the installed version'),
    )
    .addOption(slack())
  addPlaceOptions(command).action(
    act(async (options: FailoverOptions, context) => {
      const [name] = command.args
      if (name === undefined) return await (await loadActions()).failover(options, context)
      const isGiven = (key: string): boolean => command.getOptionValueSource(key) === 'cli'
      const key = OF_OWN_VM.find(isGiven)
      const odd = command.options.find((option) => option.attributeName() === key)
      if (odd) throw new UsageError(`--${odd.name()} is for the drill's own VM, not for ${name}`)
      return await failOverProject(name, await findNode(options, context), context)
    }),
  )
}

function addProcess(add: AddContained): void {
  add('process', 'Fail the replicas of a lock-step process under one client connection')
    .option('--kills <count>', 'number of failures of followers', integer(0, 10_000), 30)
    .option('--leader-kills <count>', 'number of failures of the leader', integer(0, 10_000), 6)
    .addOption(deathsOption(PROCESS_DEATHS, Object.keys(PROCESS_DEATHS)))
    .option(
      '--seconds <count>',
      'seconds measured before and after each failure',
      decimal(0.1, 10),
      2,
    )
    .option('--move', 'replace the dead replica by process move, without waiting for the network')
    .addOption(slack())
}

function addProject(add: AddContained): void {
  const known = Object.fromEntries(DEATHS_OF_PROJECT.map((death) => [death, DEATHS[death]]))
  add('project', 'Deploy a Compose project on two machines and fail them under load')
    .option('--kills <count>', 'number of failures', integer(0, 10_000), 3)
    .addOption(deathsOption(known, DEATHS_OF_PROJECT))
    .option('--seconds <count>', 'seconds of load before each failure', integer(1, 86_400), 3)
    .option('--no-power-cut', 'skip the final step, in which both machines lose power')
    .addOption(slack())
}

function addVolume(drill: Command, act: Act): void {
  const kinds = Object.keys(VOLUME_DEATHS)
  drill
    .command('volume')
    .description('Fail the owner and the replicas of a volume under load')
    .option('--two', 'use two machines and a witness')
    .option('--kills <count>', 'number of failures', integer(1, 10_000), kinds.length)
    .addOption(deathsOption(VOLUME_DEATHS, kinds))
    .option('--ttl <ms>', "duration of the volume's lease", integer(3_000, 30_000), 3_500)
    .option('--seed <number>', 'random seed for writes, targets and timing', integer(0), 1)
    .addOption(slack())
    .addOption(
      new Option('--engine <engine>', 'engine of the volume; ceph starts a local cluster').choices(
        ENGINES,
      ),
    )
    .action(
      act(async (init: VolumeDrillInit, context) => {
        const deaths = init.deaths.filter(
          (one) => init.engine !== 'ceph' || DEATHS_ON_CEPH.includes(one),
        )
        if (init.deaths !== kinds && deaths.length < init.deaths.length)
          throw new UsageError(`with Ceph, --deaths accepts only ${DEATHS_ON_CEPH.join(', ')}`)
        return await contained('volume')({ ...init, deaths }, context)
      }),
    )
}

/** Returns the action of a drill that runs in its own namespaces. */
function contained<Drill extends DescribedDrill>(drill: Drill) {
  return async (init: ContainedDrills[Drill]['init'], context: CommandContext): Promise<number> =>
    await (await loadActions()).contained(drill)(init, context)
}
