/** How projects are, for people and programs. */
import { pause, within } from '@mycelium/interface/system'
import {
  conditionOf,
  type Conditions,
  conditionsOf,
  isTroubled,
  type ProjectState,
  stateBy,
} from '../core/project-health.ts'
import type { ServiceStatus } from '../core/service-status.ts'
import type { Call } from './call.ts'
import type { ProjectView } from './commands.ts'
import type { Context, House, Vm } from './context.ts'
import { withEngine } from './engine-access.ts'
import { findGuest, halfRemoved } from './guest.ts'
import { offeredHealth } from './health-offers.ts'
import type { ProjectRecord } from './records.ts'

/** For an engine to list its containers; then what was published of them counts. */
const ASK_MS_MAX = 15_000
/** So long a command waits for health checks and for a backup. They go on without it. */
const SETTLE_MS_MAX = 120_000
const SETTLE_LOOK_MS = 2_000

const SURVIVES = {
  memory: 'with memory and open connections',
  disk: 'by starting again with all that was flushed',
  restart: 'by starting again with empty volumes',
} as const

type Options = Pick<Call, 'signal'>

export async function describe(
  context: Context,
  record: ProjectRecord,
  house: House,
  options: Options,
): Promise<ProjectView> {
  const { name } = record
  const vm = await findGuest(context, record, options)
  const runs = vm?.state === 'running'
  const containers = runs ? await askEngine(context, record, options) : undefined
  const offered = runs ? offeredHealth(context.directory, name) : undefined
  const conditions = containers ? conditionsOf(containers) : offered
  const published = runs ? house.vms.find((one) => one.vm === name) : undefined
  return {
    name,
    state: stateOf(record, vm, conditions),
    ...(vm && { vm, survive: vm.survive ?? 'memory' }),
    services:
      containers?.map((one) => ({ ...one, condition: conditionOf(one) })) ??
      Object.entries(offered ?? {}).map(([name, condition]) => ({ name, condition })),
    urls: published?.urls ?? [],
    notes: [
      ...notesOf(record, vm, conditions),
      ...(vm?.noWayOut ? [vm.noWayOut] : []),
      ...(published?.notes ?? []),
      ...(runs && record.lacksAddress ? [noAddress(house)] : []),
    ],
    message: vm ? messageOf(context, vm) : 'it has no guest',
  }
}

/** When its services have started and its backup has all of it, or that has taken too long. */
export async function describeSettled(
  context: Context,
  record: ProjectRecord,
  { signal, onProgress }: Call,
): Promise<ProjectView> {
  const { clock, call } = context
  const until = clock.now() + SETTLE_MS_MAX
  for (let told = ''; ; await pause(SETTLE_LOOK_MS, signal, clock)) {
    signal.throwIfAborted()
    const view = await describe(context, record, await call('house.list', {}, { signal }), {
      signal,
    })
    const awaited = awaitedOf(view)
    if (awaited === undefined || clock.now() >= until) return view
    if (awaited !== told) onProgress(`waiting for ${awaited}`)
    told = awaited
  }
}

export function stateOf(
  { stage }: ProjectRecord,
  vm: Vm | undefined,
  conditions: Conditions | undefined,
): ProjectState {
  if (vm === undefined || stage === 'removing') return 'unfinished'
  if (vm.state !== 'running') return vm.state
  return stage === 'deployed' ? stateBy(conditions) : 'unfinished'
}

function awaitedOf({ name, state, services, vm }: ProjectView): string | undefined {
  if (state === 'starting') {
    const starting = services.filter(({ condition }) => condition === 'starting')
    return `${starting.map((one) => one.name).join(', ') || name} to be ready`
  }
  const isFilled = vm?.protectedBy.length === 0 && vm.backups > 0 && vm.hosts.length > 1
  return state === 'running' && isFilled ? `another machine to have all of ${name}` : undefined
}

async function askEngine(
  context: Context,
  record: ProjectRecord,
  { signal }: Options,
): Promise<readonly ServiceStatus[] | undefined> {
  try {
    return await withEngine(context, record, (engine) =>
      within(ASK_MS_MAX, signal, (signal) => engine.services({ signal })),
    )
  } catch {
    signal.throwIfAborted()
    return undefined // this node may not ask, or the notes say that nobody hears it
  }
}

function messageOf({ fabric }: Context, vm: Vm): string {
  const { state, node, backups, hosts, survive = 'memory', message } = vm
  if (state === 'stopped') return 'its data stays'
  if (state !== 'running') return `its guest: ${message}`
  const where = `on ${node === fabric.nodeId ? 'this machine' : node}`
  if (vm.isProtected) return `${where}; survives its death ${SURVIVES[survive]}`
  if (backups === 0) return `${where}, without a backup: nothing survives its death`
  if (hosts.length > 1) return `${where}; ${message}`
  return `${where}. Nothing survives its death yet: it gets a backup when a machine with room joins`
}

function notesOf(
  record: ProjectRecord,
  vm: Vm | undefined,
  conditions: Conditions | undefined,
): string[] {
  const { name, stage } = record
  if (stage === 'removing') return [halfRemoved(record)]
  const notes = Object.entries(conditions ?? {})
    .filter(([, condition]) => isTroubled(condition))
    .map(([service]) => `To see what is wrong with ${service}: mycelium logs ${name} ${service}`)
  if (stage !== 'deployed' || vm === undefined)
    notes.push('Its last deploy is not finished. Unless that still runs, deploy it again.')
  else if (vm.state === 'stopped') notes.push(`To start it: mycelium start ${name}`)
  else if (vm.state === 'running' && conditions === undefined)
    notes.push(`Its engine does not answer yet. If that lasts: mycelium vm console ${name}`)
  return notes
}

function noAddress({ range }: House): string {
  const steps =
    range === undefined
      ? 'set addresses aside and deploy again: mycelium house range 192.168.1.240-249'
      : 'deploy it again.'
  return `For the whole house to reach it, ${steps}`
}
