/** Reports the projects for the verdict, from the health that their hosts publish. */
import type { ServiceReport, ServiceState } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import { advise, type Advised, advisedOf } from '@mycelium/interface/errors'
import { serviceMessageOf, serviceStateOf } from '@mycelium/vms/core'
import { type Trouble, undoOf } from '../../core/status/troubles.ts'
import type { Context, Lan, Vm } from '../context.ts'
import { stateOf, SURVIVES } from './describe.ts'
import { findGuest } from '../guest/vm.ts'
import { offeredHealth, offeredUnanswered } from './health-offers.ts'
import { siteOf } from '../https/sites.ts'
import type { ProjectRecord } from '../store.ts'
import {
  BEING_CREATED,
  findTroubles,
  isBeingCreated,
  isInFirstDeploy,
  mayGoBack,
} from './troubles.ts'

/** The troubles that the failure of a machine can cause. */
const OF_MACHINES: readonly Trouble['kind'][] = ['unstarted', 'unheld', 'silent']
const AFTER_MACHINE = { dependsOn: ['unreachable'] }

type Status = Pick<ServiceReport, 'state' | 'message' | 'remedy' | 'why' | 'dependsOn'>

export async function surveyProjects(
  context: Context,
  options: AbortOptions,
): Promise<ServiceReport[]> {
  const records = await context.records.list(options)
  const lan = records.some(siteOf) ? await context.call('house.list', {}, options) : undefined
  return await Promise.all(records.map((record) => surveyProject(context, record, lan, options)))
}

async function surveyProject(
  context: Context,
  record: ProjectRecord,
  lan: Lan | undefined,
  options: AbortOptions,
): Promise<ServiceReport> {
  const { name } = record
  const vm = await findGuest(context, record, options)
  const troubles = await findTroubles(context, { record, vm, lan }, options)
  const status = statusOf(context, record, vm, troubles)
  const { silent, unheld, late } = offeredUnanswered(context.directory, name)
  const isSilent = [...silent, ...unheld, ...late].length > 0
  const isOnItsWay = status.state === 'starting' || status.state === 'unprotected'
  const isDeploying = isOnItsWay && (await isBeingCreated(context, record, options))
  return {
    ...{ kind: 'project', name, node: vm?.node, details: `mycelium ps ${name}` },
    standbys: vm?.protectedBy ?? [],
    ...status,
    ...(isDeploying && {
      state: 'starting',
      message: BEING_CREATED,
      remedy: undefined,
      isDeploying,
    }),
    ...(status.state === 'starting' && isSilent && { isSilent }),
    ...(status.state !== 'stopped' && besidesState(troubles)),
  }
}

/** Reports the troubles with which a project still counts as running. */
function besidesState(
  troubles: readonly Trouble[],
): Pick<ServiceReport, 'risk' | 'delayed' | 'slowed' | 'remedies'> {
  const byField = Map.groupBy(
    troubles.filter(({ state }) => state === 'running'),
    ({ kind }) => (kind === 'delayed' || kind === 'slowed' ? kind : 'risk'),
  )
  const said = [...byField].map(([field, some]) => ({ field, ...messageOf(some) }))
  const remedies = Object.fromEntries(said.map(({ field, remedy }) => [field, remedy]))
  const texts = Object.fromEntries(said.map(({ field, message }) => [field, message]))
  return { ...texts, ...(said.length > 0 && { remedies }) }
}

function statusOf(
  { directory }: Context,
  record: ProjectRecord,
  vm: Vm | undefined,
  troubles: readonly Trouble[],
): Status {
  const conditions = offeredHealth(directory, record.name)
  const report = (state: ServiceState, said: string | Advised): Status => ({
    state,
    ...advisedOf(said),
  })
  const state = stateOf(record, vm, conditions)
  const ofGuest = vm && serviceStateOf(vm)
  if (vm && ofGuest === 'down') return { ...report('down', vm), ...AFTER_MACHINE }
  if (state === 'stopped') return report(state, 'its data is kept')
  const failures = troubles.filter((one) => one.state === 'degraded')
  if (failures.length > 0) {
    const isOfMachine = failures.every(({ kind }) => OF_MACHINES.includes(kind))
    return { ...report('degraded', messageOf(failures)), ...(isOfMachine && AFTER_MACHINE) }
  }
  if (vm === undefined || state === 'unfinished') {
    const remedy = mayGoBack(record) ? undoOf(record) : undefined
    const change = isInFirstDeploy(record) ? 'first deploy' : 'last change'
    return report('starting', advise(`its ${change} is not finished`, remedy))
  }
  if (record.underway?.kind === 'publish' || record.underway?.kind === 'rollback')
    return report('starting', 'its ports and names are not published yet')
  // No health is published during a boot, or just after the machine that watched it has failed.
  if (state === 'starting')
    return report(state, `its services ${conditions ? 'are not ready' : 'have not reported yet'}`)
  const late = troubles.filter((one) => one.state === 'starting')
  if (late.length > 0) return report('starting', messageOf(late))
  if (ofGuest === 'unprotected') return { state: ofGuest, ...serviceMessageOf(vm) }
  const survives = `survives a host failure ${SURVIVES[vm.survive ?? 'memory']}`
  return report('running', vm.isProtected ? survives : vm)
}

/** Names all troubles, and the remedy of the first, which may be the cause of the others. */
function messageOf(troubles: readonly Trouble[]): Advised {
  return advise(troubles.map(({ message }) => message).join('; '), troubles[0]?.fix)
}
