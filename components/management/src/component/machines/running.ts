import { existsSync, readFileSync } from 'node:fs'
import {
  type DrainState,
  implement,
  MAINTENANCE_HOOK,
  type NodeContext,
  type Offer,
  offersOfFormats,
  OLD_PROCESSES_SERVICE,
  type Providing,
  type RunningComponent,
  type WithHalt,
  type WithProgram,
} from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { Mirror } from '@mycelium/interface/mirror'
import type { PrimaryState } from '@mycelium/spores/component'
import { drainIn, hasTurn, NO_TURN, withoutTurn, withTurn } from '../../core/turn.ts'
import { MANAGER_LEASES } from '../manager-lease.ts'
import { SETTINGS_SERVICE } from '../settings/constants.ts'
import { RELEASE_SERVICE } from '../upgrades/constants.ts'
import type { MACHINE_COMMANDS } from './commands.ts'
import { type Context, REBOOT_SERVICE, stateOf } from './context.ts'
import { describeDrain, describeManagers, describeRecord, type Managers } from './describe.ts'
import { SHUTDOWN } from './network-shutdown/peer-rpc.ts'
import { ShutdownState } from './network-shutdown/state.ts'
import { MACHINES } from './peer-rpc.ts'
import type { Manager } from './reconciler.ts'
import { TurnStore } from './store.ts'
import type { Turns, TurnsOfNode } from './turns.ts'

/** How long `status` waits to learn where the managers run. */
const REFRESH_MS_MAX = 1_500
/** The file by which Debian and Ubuntu ask for a reboot after an update. */
const REBOOT_REQUIRED = '/run/reboot-required'

/** Creates the component. All code beyond following the record is loaded when it is needed. */
export function createMachines(
  node: NodeContext & PrimaryState & WithHalt & WithProgram,
): Providing<typeof MACHINE_COMMANDS, TurnsOfNode> {
  const context: Context = {
    ...node,
    store: new TurnStore(node),
    shutdown: new ShutdownState(node.clock),
    bootId: readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(),
    runId: crypto.randomUUID(),
  }
  const { store, membership, shutdown } = context
  const served = MACHINES.serve(context, async (asked, { from, signal }) =>
    (await import('./answer.ts')).answer(context, from, asked, { signal }),
  )
  const servedShutdown = SHUTDOWN.serve(context, async (asked, { signal }) =>
    (await import('./network-shutdown/answer.ts')).answer(context, asked, signal),
  )
  const drainOf = (id: NodeId): DrainState | undefined => {
    const drain = drainIn(store.cached, id)
    return drain && stateOf(drain)
  }
  let mirror: Mirror | undefined
  let manager: Promise<Manager> | undefined
  return {
    start: ({ signal }) => {
      mirror = store.follow(() => {
        manager ??= import('./reconciler.ts').then(({ Manager }) => new Manager(context, signal))
        void manager.then((one) => one.wake())
      })
    },
    handlers: handlersOf(context),
    provides: { turns: turnsOf(context) },
    hooks: [
      implement(MAINTENANCE_HOOK, {
        get own() {
          return drainOf(membership.node)
        },
        get shutdownPhase() {
          return shutdown.phase
        },
        drainOf,
        describe: (id) => {
          const drain = drainIn(store.cached, id)
          return drain && describeDrain(drain)
        },
      }),
    ],
    offers: () => offersOf(context),
    renew: async () => ({ waits: [], left: oldProcessesOf(context) }),
    ...statusOf(context),
    beforeStop: async () => {
      // systemd sets this variable for each unit that it starts (systemd.exec(5)).
      if (process.env['INVOCATION_ID']) await (await import('./shutdown.ts')).drainIfDue(context)
    },
    [Symbol.asyncDispose]: async () => {
      for (const one of [served, servedShutdown, shutdown]) one[Symbol.dispose]()
      await mirror?.stop()
      await (
        await manager
      )?.ended
    },
  }
}

function handlersOf(context: Context): RunningComponent<typeof MACHINE_COMMANDS>['handlers'] {
  const handlers = () => import('./handlers.ts')
  const shutdowns = () => import('./network-shutdown/handlers.ts')
  return {
    'machines.show': async (_, options) => (await handlers()).show(context, options),
    'machines.losses': async (...given) => (await handlers()).listLosses(context, ...given),
    'machines.drain': async (...given) => (await handlers()).drain(context, ...given),
    'machines.resume': async (...given) => (await handlers()).resume(context, ...given),
    'machines.reboot': async (...given) => (await handlers()).reboot(context, ...given),
    'machines.cancel-reboots': async (_, options) =>
      (await handlers()).cancelReboots(context, options),
    'machines.shutdown': async (input) => (await shutdowns()).shutDown(context, input),
    'machines.resume-all': async () => (await shutdowns()).resumeAll(context),
  }
}

function statusOf(context: Context): Pick<RunningComponent, 'refresh' | 'status'> {
  const { store, primary, shutdown } = context
  let holders: Omit<Managers, 'network'> = {}
  let asked: { readonly leader: string | undefined } | undefined
  return {
    refresh: async () => {
      const options = { signal: AbortSignal.timeout(REFRESH_MS_MAX) }
      const { view, leader } = primary.status()
      const [state, update, settings] = await Promise.all([
        // A node without a replica has to ask who leads.
        view ? { leader } : primary.members(options).catch(() => undefined),
        holdersOf(context, ['upgrades', 'machines'], options),
        holdersOf(context, ['settings'], options),
      ])
      asked = { leader: state?.leader }
      holders = { update, settings }
    },
    status: () => {
      const lines = describeRecord(store.cached)
      if (shutdown.phase) lines.push('the whole network shuts down')
      const known = primary.status().view ?? asked
      const managers = known && {
        managers: describeManagers({ network: known.leader, ...holders }),
      }
      return { fields: { ...managers, ...(lines.length > 0 && { maintenance: lines }) } }
    },
  }
}

/** Resolves to the nodes that hold these managers' leases, or to undefined if a read fails. */
async function holdersOf(
  { store, directory, leases }: Context,
  managers: readonly Exclude<keyof typeof MANAGER_LEASES, 'alerts'>[],
  options: AbortOptions,
): Promise<string[] | undefined> {
  // A manager that has never had work is idle, which saves most networks the requests.
  const hasHadWork = {
    machines: store.cached !== NO_TURN,
    settings: directory.offersOf(SETTINGS_SERVICE).length > 0,
    upgrades: directory.offersOf(RELEASE_SERVICE).length > 0,
  }
  const reads = managers
    .filter((one) => hasHadWork[one])
    .map((one) => leases.read(MANAGER_LEASES[one], options))
  const views = await Promise.all(reads).catch(() => undefined)
  return views && [...new Set(views.flatMap(({ holder }) => holder ?? []))]
}

/** The formats are announced here, because the component `upgrades` does not always run. */
function offersOf({ store, bootId, program }: Context): readonly Offer[] {
  const isAsked = store.cached.window !== undefined && existsSync(REBOOT_REQUIRED)
  return [
    ...(isAsked ? [{ service: REBOOT_SERVICE, details: { bootId: [bootId] } }] : []),
    ...offersOfFormats(program.lastingFormats()),
  ]
}

function oldProcessesOf({ directory }: Context): readonly string[] {
  const reached = directory.offersOf(OLD_PROCESSES_SERVICE).filter(({ isReached }) => isReached)
  return reached.flatMap(({ details }) => details?.['left'] ?? [])
}

function turnsOf(context: Context): Turns {
  const { store } = context
  return {
    current: () => store.cached.turn,
    take: async (turn, options) => {
      let isTaken = false
      await store.change((now) => {
        const next = withTurn(now, turn) ?? now
        isTaken = hasTurn(next, turn)
        return next
      }, options)
      return isTaken
    },
    end: (turn, options) => store.change((now) => withoutTurn(now, turn), options),
    whatIsLost: async (node, options) => {
      const { assess } = await import('./assess.ts')
      const departure = { node, state: 'maintenance', accepted: [], moved: [] } as const
      return (await assess(context, await store.read(options), departure, options)).verdict
    },
  }
}
