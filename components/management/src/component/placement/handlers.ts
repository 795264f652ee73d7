/** Executes the commands, by asking every component that places work. */
import {
  acquireLock,
  codeOf,
  ConflictError,
  type InputOf,
  isDrained,
  isFullNode,
  type NodeContext,
  NotReadyError,
  type ResultOf,
  type StateService,
  UsageError,
} from '@mycelium/component'
import type { Move, Mover, Placer } from '@mycelium/component/core'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import {
  assessCapacity,
  describeCapacity,
  describeDistance,
  describeUsage,
  isSurvived,
  type Scenario,
} from './capacity.ts'
import type { PLACEMENT_COMMANDS } from './commands.ts'

export type Context = NodeContext & StateService
type Commands = typeof PLACEMENT_COMMANDS

/** The lease that allows one move at a time in the network. Its TTL outlasts an election. */
const MOVE_LEASE = { name: 'rebalance', ttlMs: 15_000 } as const

export async function capacity(
  context: Context,
  { withUsage }: InputOf<Commands['placement.capacity']>,
  options: AbortOptions,
): Promise<ResultOf<Commands['placement.capacity']>> {
  const placers = await placersOf(context, options)
  const forecasts = await Promise.all(placers.map((placer) => placer.forecast(options)))
  const members = context
    .members()
    .filter(({ nodeType, isAuthority }) => nodeType !== 'hypha' || isAuthority)
    .sort((one, other) => ((one.name ?? one.node) < (other.name ?? other.node) ? -1 : 1))
  const measured = withUsage ? placers.map(async (one) => (await one.usage?.(options)) ?? []) : []
  const unsorted = (await Promise.all(measured)).flat()
  const usage = members.flatMap(({ node }) => unsorted.filter((one) => one.node === node))
  const nodesThat = (areAway: boolean): NodeId[] =>
    members
      .filter(({ state, isSilent = false }) => (state === 'away' || isSilent) === areAway)
      .map(({ node }) => node as NodeId)
  const isOut = (node: NodeId): boolean => isDrained(context.workload?.drainOf?.(node))
  const drained = [...nodesThat(true), ...nodesThat(false)].filter(isOut)
  const unreachable = nodesThat(true).filter((node) => !isOut(node))
  const { byNode: siteOf, distances = [] } = context.machineSites?.() ?? {}
  // A forecast may still count a machine that has only just stopped answering.
  const scenariosOf = (areOut: boolean) =>
    assessCapacity(
      nodesThat(false).filter((node) => isOut(node) === areOut),
      forecasts,
      [...drained, ...unreachable],
      siteOf,
    )
  const scenarios = scenariosOf(false)
  const outcomeOf = (one: Scenario) => ({
    isSurvived: isSurvived(one),
    shortfalls: [...one.shortfalls],
  })
  const machinesIn = (all: readonly Scenario[]) =>
    all.flatMap((one) =>
      (one.zone ?? one.site) === undefined ? { node: one.nodes.join(), ...outcomeOf(one) } : [],
    )
  const sites = scenarios.flatMap((one) =>
    one.site === undefined ? [] : { site: one.site, nodes: [...one.nodes], ...outcomeOf(one) },
  )
  return {
    machines: machinesIn(scenarios),
    zones: scenarios.flatMap((one) =>
      one.zone === undefined ? [] : { zone: one.zone, nodes: [...one.nodes], ...outcomeOf(one) },
    ),
    ...(sites.length > 0 && { sites }),
    unreachable,
    drained,
    ...(drained.length > 0 && { leaving: machinesIn(scenariosOf(true)) }),
    ...(withUsage && { usage }),
    lines: [
      ...describeCapacity(scenarios),
      ...distances.map(describeDistance),
      ...unreachable.map((node) => `${node} is unreachable, and counts as lost already.`),
      ...drained.map((node) => `${node} is drained, and counts as lost already.`),
      ...usage.map(describeUsage),
    ],
  }
}

export async function plan(
  context: Context,
  { byLoad }: InputOf<Commands['placement.plan']>,
  options: AbortOptions,
): Promise<ResultOf<Commands['placement.plan']>> {
  const movers = await moversOf(context, options)
  const planOf = async (mover: Mover) =>
    byLoad ? ((await mover.planByLoad?.(options)) ?? []) : await mover.plan(options)
  const plans = (await Promise.all(movers.map(planOf))).flat()
  return {
    ...(byLoad && { byLoad }),
    moves: plans.flatMap(({ moves }) => moves),
    obstacles: plans.flatMap(({ obstacles }) => obstacles),
  }
}

export async function move(
  context: Context,
  input: InputOf<Commands['placement.move']>,
  options: AbortOptions,
): Promise<ResultOf<Commands['placement.move']>> {
  if (!isFullNode(context))
    throw new NotReadyError('only an authority can move work', { fix: 'run this on a full node' })
  const mover = (await moversOf(context, options)).find(({ kinds }) => kinds.includes(input.kind))
  if (mover === undefined) throw new UsageError(`nothing of the kind ${input.kind} can be moved`)
  const init = { ...options, ttlMs: MOVE_LEASE.ttlMs, wait: false }
  await using lock = await acquireLock(context, MOVE_LEASE.name, init).catch((cause: unknown) => {
    if (codeOf(cause) !== 'ERR_LEASE_HELD') throw cause
    throw new ConflictError('another rebalance is making a move: wait for it', { cause })
  })
  await mover.execute(input as Move, { signal: lock.signal })
  return {}
}

async function placersOf({ workload }: Context, options: AbortOptions): Promise<readonly Placer[]> {
  return (await workload?.placers?.(options)) ?? []
}

async function moversOf(context: Context, options: AbortOptions): Promise<Mover[]> {
  return (await placersOf(context, options)).flatMap(({ mover }) => mover ?? [])
}
