/** Reports the projects for the verdict, from the health that their hosts publish. */
import type { ServiceReport, ServiceState } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import { serviceStateOf } from '@mycelium/vms/core'
import { isTroubled } from '../core/project-health.ts'
import type { Context } from './context.ts'
import { stateOf, SURVIVES } from './describe.ts'
import { findGuest } from './guest.ts'
import { offeredHealth } from './health-offers.ts'
import type { ProjectRecord } from './store.ts'

export async function surveyProjects(
  context: Context,
  options: AbortOptions,
): Promise<ServiceReport[]> {
  const records = await context.records.list(options)
  return await Promise.all(records.map((record) => surveyProject(context, record, options)))
}

async function surveyProject(
  context: Context,
  record: ProjectRecord,
  options: AbortOptions,
): Promise<ServiceReport> {
  const { name } = record
  const vm = await findGuest(context, record, options)
  const conditions = offeredHealth(context.directory, name)
  const report = (state: ServiceState, message: string): ServiceReport => {
    return { kind: 'project', name, state, node: vm?.node, message, details: `mycelium ps ${name}` }
  }
  const state = stateOf(record, vm, conditions)
  const ofGuest = vm && serviceStateOf(vm)
  if (vm && ofGuest === 'down') return report('down', vm.message)
  const troubled = Object.entries(conditions ?? {}).filter(([, one]) => isTroubled(one))
  if (vm?.state === 'running' && troubled.length > 0)
    return report('degraded', troubled.map(([service, one]) => `${service} (${one})`).join(', '))
  if (vm === undefined || state === 'unfinished')
    return report('starting', 'its last change is not finished')
  if (state === 'stopped') return report(state, 'its data is kept')
  if (state === 'starting')
    return report(state, conditions ? 'its services are not ready' : 'its engine does not answer')
  if (ofGuest === 'unprotected') return report(ofGuest, vm.message)
  const survives = `survives a host failure ${SURVIVES[vm.survive ?? 'memory']}`
  return report('running', vm.isProtected ? survives : vm.message)
}
