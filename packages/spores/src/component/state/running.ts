import {
  type DrainHooks,
  implement,
  type Management,
  MANAGEMENT_HOOK,
  type Providing,
  type SharedState,
  type ShutdownHook,
} from '@mycelium/component'
import type { NetworkId } from '@mycelium/identity'
import { signalOnly } from '@mycelium/interface/arguments'
import type { PrimaryStatus } from '../../primary/primary-status.ts'
import type { Primary, WithKeySpaces } from '../../primary/primary-types.ts'
import type { Registry } from '../../discovery/registry.ts'
import type { CommandResult, STATE_COMMANDS } from './commands.ts'
import { checkOf, metricsOf, primaryStatusOf } from './describe.ts'
import { leaseList, stateHandlers } from './handlers.ts'
import type { LeaseListener } from './lease-listener.ts'
import type { KeptPlaces } from '../witness-records/cached-witnesses.ts'
import { type StateContext, StateManager } from './state-manager.ts'
import { ServiceDirectory } from './service-directory.ts'
import type { StateConfig } from './settings.ts'
import { faultsOf, warningsOf } from './state-faults.ts'
import { askState, describeFailure, REVOKED } from './state-trouble.ts'

/**
 * The context that `PRIMARY_SERVICE` adds: `StateService` plus what is specific to this package.
 */
export interface PrimaryState extends SharedState {
  readonly primary: Primary
  readonly network: NetworkId
  /** The lease listener, under its released key. */
  readonly leaseDoor: Pick<LeaseListener, 'serve'>
  readonly keptPlaces: KeptPlaces
  readonly listLeases: () => Promise<CommandResult<'lease.list'>>
  /** Runs `ask`. If it fails for lack of a quorum, the error says so and how to fix it. */
  readonly askState: <Result>(ask: () => Promise<Result>) => Promise<Result>
}

/** What `PRIMARY_SERVICE` adds for the services component. */
export interface WithRegistry {
  readonly serviceDirectory: Pick<ServiceDirectory, 'offered' | 'register'>
  /** Returns the registry, or undefined until the shared state has started. */
  readonly registry: () => Registry | undefined
}

function drainHooksOf({ hasDiskFault }: StateContext, primary: Primary): DrainHooks & ShutdownHook {
  return {
    beforeLeaving: async (departure, options) => {
      if (departure.scope !== 'network') return []
      const { voteDuties } = await import('./drain.ts')
      return voteDuties(
        await primary.members(signalOnly(options)),
        primary.status(),
        departure,
        hasDiskFault,
      )
    },
    resume: async (departure, options) => {
      if (departure.scope !== 'network') return []
      const { voteWaits } = await import('./drain.ts')
      return voteWaits(await primary.members(signalOnly(options)), primary.status(), departure)
    },
    shutDown: async (step) => (await import('./drain.ts')).freeVote(primary.status(), step),
  }
}

/** To a revoked node the others seem lost, and the replica would advise a restore without them. */
function shownStatusOf({ primary, isRevoked }: StateManager): PrimaryStatus {
  return { ...primary.status(), ...(isRevoked() && { message: REVOKED.message }) }
}

export function createState(
  context: StateContext,
  config: StateConfig,
): Providing<typeof STATE_COMMANDS, PrimaryState & WithKeySpaces & WithRegistry> {
  const manager = new StateManager(context, config)
  const { primary, network, leaseListener } = manager
  const directory = new ServiceDirectory({ ...context, registry: () => manager.registry })
  return {
    start: () => manager.start(),
    handlers: stateHandlers(manager),
    provides: {
      state: primary.state,
      leases: primary.leases,
      directory,
      keySpace: (name) => primary.keySpace(name),
      primary,
      network,
      serviceDirectory: directory,
      registry: () => manager.registry,
      leaseDoor: leaseListener,
      keptPlaces: manager.keptPlaces,
      listLeases: () => leaseList(manager),
      askState: (ask) => askState(manager, ask),
    },
    ...drainHooksOf(context, primary),
    placer: {
      forecast: async (options) =>
        (await import('./forecast.ts')).forecastVotes(context, primary, signalOnly(options)),
    },
    checks: () => [checkOf(shownStatusOf(manager))],
    findings: ({ isPoll }) => {
      const status = primary.status()
      return [...faultsOf(status, context.membership.node), ...(isPoll ? [] : warningsOf(status))]
    },
    metrics: () => metricsOf(primary.status()),
    refresh: async () => await primary.checkPlace?.(),
    status: () => {
      const status = shownStatusOf(manager)
      const fields = { primary: primaryStatusOf(status) }
      return { fields, summary: status.message }
    },
    hooks: [implement(MANAGEMENT_HOOK, managementOf(context, manager, directory))],
    [Symbol.asyncDispose]: async () => {
      await directory[Symbol.asyncDispose]()
      await manager[Symbol.asyncDispose]()
    },
  }
}

function managementOf(
  context: StateContext,
  manager: StateManager,
  directory: ServiceDirectory,
): Management {
  const { primary } = manager
  return {
    isSelfSufficient: () => primary.status().isLeader,
    isVoter: () => {
      const { members = [] } = primary.status().view ?? {}
      return members.some(
        ({ node, role }) => node === context.membership.node && role !== 'learner',
      )
    },
    failure: () => {
      const { error } = primary.status()
      return error && describeFailure(error).message
    },
    handOff: async (options) => void (await primary.members(signalOnly(options))),
    announce: (description) => manager.announce(description),
    offer: (offers) => directory.offer(offers),
    nodes: () => manager.registry?.nodes ?? [],
    watch: (...watch) => manager.watch(...watch),
    hasRecords: async (prefix, options) => {
      const { items } = await primary.state.range({ prefix }, { ...signalOnly(options), limit: 1 })
      return items.length > 0
    },
  }
}
