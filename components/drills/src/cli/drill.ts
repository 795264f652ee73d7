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
  RenamedOption,
} from '@mycelium/component/cli'
import { ENGINES } from '@mycelium/storage/component'
import { failOverProject } from '@mycelium/compose/component'
import { type Command, Option } from 'commander'
import type { ContainedDrills } from '../drill/contained.ts'
import { DEATHS } from '../drill/failover-options.ts'
import { HEALTH_FAULTS, ROLES } from '../drill/health/options.ts'
import { SOAK_STEPS, UPGRADE_STEPS } from '../drill/maintenance/options.ts'
import { type NetworkDrillInit, NODES_MAX, NODES_MIN } from '../drill/options.ts'
import { PAIR_FAULTS, WEATHERS, WEATHERS_IN_TURN } from '../drill/pair-options.ts'
import { PROCESS_DEATHS } from '../drill/process/options.ts'
import { DEATHS_OF_PROJECT } from '../drill/project/options.ts'
import { DEATHS_ON_CEPH, VOLUME_DEATHS, type VolumeDrillInit } from '../drill/volume-options.ts'
import type { FailoverOptions, StateOptions } from './drill-actions.ts'
import { addMemoryDrill } from './drill-memory.ts'
import { addWeekDrill } from './drill-week.ts'
import { decimal, listOf, namesOf, slack } from './drill-options.ts'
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

/** Adds `mycelium drill`. */
export const addDrill: AddCommand = (program, act) => {
  const drill = program.command('drill').description('Inject failures and verify recovery')
  drill
    .command('network')
    .description('Start a local test network, attack it and kill some of its nodes')
    .option('--nodes <count>', 'number of nodes', integer(NODES_MIN, NODES_MAX), 5)
    .addOption(slack())
    .action(
      act(async (init: NetworkDrillInit, context) => (await loadActions()).network(init, context)),
    )
  addState(drill, act)
  drill
    .command('majority')
    .description('Kill most nodes under a database and check that flushed data survives')
    .addOption(slack())
    .action(act(contained('majority')))
  drill
    .command('service')
    .description('Kill links, a relay and a machine during a download and a WebSocket session')
    .addOption(slack())
    .action(act(contained('service')))
  drill
    .command('rebalance')
    .description('Have rebalance --load separate two busy guests on one of three machines')
    .addOption(slack())
    .action(act(contained('rebalance')))
  addMemoryDrill(drill, act)
  addFailover(drill, act)
  addVolume(drill, act)
  addProject(drill, act)
  addProcess(drill, act)
  addHealth(drill, act)
  addBackup(drill, act)
  addMaintenance(drill, act)
  addWeekDrill(drill).action(act(contained('week')))
}

function addMaintenance(drill: Command, act: Act): void {
  const known = Object.fromEntries([...SOAK_STEPS, ...UPGRADE_STEPS].map((step) => [step, step]))
  const add = (name: string, steps: readonly string[]): Command =>
    drill
      .command(name)
      .addOption(
        new Option('--steps <list>', `kinds of steps: ${namesOf(known)}`)
          .argParser(listOf(known))
          .default(steps, steps.join()),
      )
      .option('--no-guest', 'use a client of the shared state instead of a Compose project')
      .addOption(slack())
  add('upgrade', UPGRADE_STEPS)
    .description('Upgrade three machines under load, also with bad releases and a power cut')
    .action(act(contained('upgrade')))
  add('soak', SOAK_STEPS)
    .description('Mix failures, drains, settings and an upgrade, and count the late answers')
    .option('--minutes <count>', 'duration', decimal(0.01, 10_080), 60)
    .option('--interval <seconds>', 'time from one step to the next', integer(1, 86_400), 300)
    .option('--aim <percent>', 'share of requests to answer within 2 s', decimal(0, 100), 99.9)
    .option('--seed <number>', 'random seed for the order and the targets', integer(0), 1)
    .action(act(contained('soak')))
}

function addBackup(drill: Command, act: Act): void {
  drill
    .command('backup')
    .description('Back a network up, lose all its machines, recover it and compare')
    .option('--project', 'lose a Compose project too, besides an encrypted volume')
    .addOption(slack())
    .action(act(contained('backup')))
}

function addHealth(drill: Command, act: Act): void {
  const each = (flags: string, what: string, known: object): Option =>
    new Option(flags, `${what}: ${namesOf(known)}`)
      .argParser(listOf(known))
      .default(Object.keys(known), 'each of them')
  drill
    .command('health')
    .description('Inject silent faults and check that every node reports them')
    .addOption(each('--faults <list>', 'faults to inject', HEALTH_FAULTS))
    .addOption(each('--roles <list>', 'roles of the nodes to inject them into', ROLES))
    .addOption(slack())
    .action(act(contained('health')))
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
    .action(act(async (init: StateOptions, context) => (await loadActions()).state(init, context)))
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
      new Option('--deaths <list>', `failure kinds, used in turn: ${namesOf(DEATHS)}`)
        .argParser(listOf(DEATHS))
        .default(undefined, 'all that one standby, or a running network, can tolerate'),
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

function addProcess(drill: Command, act: Act): void {
  drill
    .command('process')
    .description('Fail the replicas of a lock-step process under one client connection')
    .option('--kills <count>', 'number of failures of followers', integer(0, 10_000), 30)
    .option('--leader-kills <count>', 'number of failures of the leader', integer(0, 10_000), 6)
    .addOption(
      new Option('--deaths <list>', `failure kinds, used in turn: ${namesOf(PROCESS_DEATHS)}`)
        .argParser(listOf(PROCESS_DEATHS))
        .default(Object.keys(PROCESS_DEATHS), 'each of them'),
    )
    .option(
      '--seconds <count>',
      'seconds measured before and after each failure',
      decimal(0.1, 10),
      2,
    )
    .option('--move', 'replace the dead replica by process move, without waiting for the network')
    .addOption(slack())
    .action(act(contained('process')))
}

function addProject(drill: Command, act: Act): void {
  const known = Object.fromEntries(DEATHS_OF_PROJECT.map((death) => [death, DEATHS[death]]))
  drill
    .command('project')
    .description('Deploy a Compose project on two machines and fail them under load')
    .option('--kills <count>', 'number of failures', integer(0, 10_000), 3)
    .addOption(
      new Option('--deaths <list>', `failure kinds, used in turn: ${namesOf(known)}`)
        .argParser(listOf(known))
        .default(DEATHS_OF_PROJECT, 'each of them'),
    )
    .option('--seconds <count>', 'seconds of load before each failure', integer(1, 86_400), 3)
    .option('--no-power-cut', 'skip the final step, in which both machines lose power')
    .addOption(slack())
    .action(act(contained('project')))
}

function addVolume(drill: Command, act: Act): void {
  const kinds = Object.keys(VOLUME_DEATHS)
  drill
    .command('volume')
    .description('Fail the owner and the replicas of a volume under load')
    .option('--two', 'use two machines and a witness')
    .option('--kills <count>', 'number of failures', integer(1, 10_000), kinds.length)
    .addOption(
      new Option('--deaths <list>', `failure kinds, used in turn: ${namesOf(VOLUME_DEATHS)}`)
        .argParser(listOf(VOLUME_DEATHS))
        .default(kinds, 'each of them'),
    )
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
