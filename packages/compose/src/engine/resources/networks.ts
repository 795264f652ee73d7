/** Keeps the engine's networks out of the subnets that are in use outside the guest. */
import { toDo } from '@mycelium/interface/errors'
import type { ComposeModel, ProjectSource } from '../../core/model/project-source.ts'
import {
  bridgeMove,
  DEFAULT_BRIDGE,
  type EngineNetwork,
  engineSubnets,
  isIpv4Subnet,
  planSubnets,
} from '../../core/apply/subnets.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'
import { type Job, withJob } from '../api/job.ts'

/** The guest starts its engine with this file: see `guest/compose/engine.sh` in `images`. */
const SUBNETS_FILE = 'subnets.json'
/** The label of an engine whose guest reads that file. Those of earlier releases do not. */
const READS_SUBNETS = 'mycelium.subnets=1'

interface ListedNetwork {
  readonly Id: string
  readonly Name: string
  readonly Labels: Readonly<Record<string, string>> | null
  readonly IPAM: { readonly Config: readonly { readonly Subnet?: string }[] | null }
}

export async function listNetworks(api: EngineApi): Promise<EngineNetwork[]> {
  return (await api.json<ListedNetwork[]>('GET /networks')).map(({ Id, Name, Labels, IPAM }) => ({
    id: Id,
    name: Name,
    subnets: (IPAM.Config ?? []).map(({ Subnet = '' }) => Subnet).filter(isIpv4Subnet),
    isOwn: Labels?.['com.docker.compose.project'] !== undefined,
  }))
}

/** Describes the networks of the project that an apply would replace. */
export async function networkLines(api: EngineApi, source: ProjectSource): Promise<string[]> {
  const { model, reservedSubnets } = source
  if (reservedSubnets === undefined) return []
  return planSubnets(model, await listNetworks(api), reservedSubnets).misplaced.map(
    ({ name, subnets }) =>
      `network ${name}: leaves ${subnets.join(', ')}, and its services are replaced`,
  )
}

/**
 * Returns the model with a subnet for each network, and a function that removes the networks that
 * have another one. It also sets the address pools of the engine's next start.
 */
export async function assignSubnets(
  job: Job,
  model: ComposeModel,
  { reservedSubnets }: ProjectSource,
): Promise<{ readonly model: ComposeModel; removeMisplaced(): Promise<void> }> {
  if (reservedSubnets === undefined) return { model, removeMisplaced: () => Promise.resolve() }
  const existing = await listNetworks(job.api)
  const [bridge] = existing.find(({ name }) => name === DEFAULT_BRIDGE)?.subnets ?? []
  if (bridge !== undefined) await saveSubnets(job, bridge, reservedSubnets)
  const plan = planSubnets(model, existing, reservedSubnets)
  return {
    model: plan.model,
    removeMisplaced: async () => {
      for (const network of plan.misplaced) await removeNetwork(job, network)
    },
  }
}

/** The containers stay, so that their replacements inherit their anonymous volumes. */
async function removeNetwork(job: Job, { id }: EngineNetwork): Promise<void> {
  const { api } = job
  await job.run('await_boot')
  const query = { filters: JSON.stringify({ network: [id] }) }
  const running = await api.json<{ Id: string }[]>('GET /containers/json', { query })
  await Promise.all(
    running.map(({ Id }) => api.call(`POST /containers/${Id}/stop`).catch(unless(404))),
  )
  await api.call(`DELETE /networks/${id}`).catch(unless(404))
}

async function saveSubnets(job: Job, bridge: string, reserved: readonly string[]): Promise<void> {
  await job.save({ [SUBNETS_FILE]: JSON.stringify(engineSubnets(bridge, reserved)) })
}

/** What must happen to the default bridge, in a human-readable line. */
export interface BridgeChange {
  readonly line: string
  /** The new subnet. It is absent if the guest's system is too old to use one. */
  readonly to?: string
}

export async function planBridge(
  api: EngineApi,
  { name, model, reservedSubnets }: ProjectSource,
): Promise<BridgeChange | undefined> {
  const move = reservedSubnets && bridgeMove(model, await listNetworks(api), reservedSubnets)
  if (move === undefined) return undefined
  const { from, to } = move
  const { Labels } = await api.json<{ Labels?: readonly string[] | null }>('GET /info')
  if (Labels?.includes(READS_SUBNETS))
    return { to, line: `default bridge: moves from ${from} to ${to}, which restarts the guest` }
  return {
    line: toDo(
      `The engine's default bridge has ${from}, so clients in that subnet get no answer`,
      `mycelium update ${name} --only system, and deploy again`,
    ),
  }
}

/** Like {@link planBridge}, and stores the new subnet for the guest's next boot. */
export async function prepareBridge(
  api: EngineApi,
  source: ProjectSource,
): Promise<BridgeChange | undefined> {
  const change = await planBridge(api, source)
  const { to } = change ?? {}
  if (to) await withJob(api, 'writes', (job) => saveSubnets(job, to, source.reservedSubnets ?? []))
  return change
}
