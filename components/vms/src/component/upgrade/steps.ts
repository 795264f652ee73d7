/** Replaces old host processes, for one VM at a time. */
import { codeOf, type Renewal, type RenewalInit } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { planRenewal, type RenewalStep } from '../../core/plan-renewal.ts'
import { REFUSAL_CHARS_MAX, type VmDefinition } from '../definition.ts'
import { vmMigrate } from '../handlers/migrate.ts'
import { setHosts } from '../moves/set-hosts.ts'
import { RENEWALS } from './peer-rpc.ts'
import { findLateHost, type RenewalDeps, surveyVm } from './survey.ts'

/** The time for a move. Without it, a target that falls out of sync is awaited for minutes. */
const MOVE_MS_MAX = 120_000

/** Takes one step. All that a later call needs is in the definitions of the VMs. */
export async function renewVms(
  given: Omit<RenewalDeps, 'attempt'>,
  { accepted, renewalCount }: RenewalInit,
  options: AbortOptions,
): Promise<Renewal> {
  const { version } = given.context
  const deps = { ...given, attempt: renewalCount ? `${version}+${renewalCount}` : version }
  await deps.vms.untilKnown(options)
  const all = await deps.vms.definitions.list(options)
  const begun = all.find(({ renewal }) => renewal)
  const waits: string[] = []
  const left: string[] = []
  for (const vm of begun ? [begun] : all.filter(({ isStopped }) => !isStopped)) {
    const step = await nextStep(deps, vm, accepted.includes('standby'), options)
    if (step.type === 'leave') left.push(...step.left)
    else waits.push(step.waitsFor)
    if (step.type === 'leave' || step.type === 'wait') continue
    await execute(deps, vm, step, options)
    break
  }
  return { waits, left }
}

async function nextStep(
  deps: RenewalDeps,
  vm: VmDefinition,
  mayLackStandby: boolean,
  options: AbortOptions,
): Promise<RenewalStep> {
  const survey = await surveyVm(deps, vm, options)
  const step = planRenewal(survey, mayLackStandby)
  const hasOld = survey.hosts.some(({ process }) => process === 'old')
  const isShort = step.type === 'leave' || (step.type === 'begin' && !survey.spare)
  const late = hasOld && isShort && (await findLateHost(deps, vm, options))
  return late ? { type: 'wait', waitsFor: `${late} to offer to host VMs` } : step
}

async function execute(
  deps: RenewalDeps,
  vm: VmDefinition,
  step: Exclude<RenewalStep, { readonly type: 'leave' | 'wait' }>,
  options: AbortOptions,
): Promise<void> {
  const { vms, context } = deps
  switch (step.type) {
    case 'begin': {
      const { home, extra } = step
      const hosts = extra ? [...vm.hosts, extra] : vm.hosts
      const renewal = { home, hasExtraHost: extra !== undefined }
      return await setHosts(vms, vm, { hosts, renewal }, options)
    }
    case 'end': {
      const asked = { vm: vm.name, end: { protector: step.protector } }
      // Without an answer, the next survey shows whether the process has ended.
      return void (await RENEWALS.ask(context, step.node, asked, options).catch(() => {}))
    }
    case 'move':
      return await move(deps, vm, step.to, options)
    case 'finish':
      return await setHosts(vms, vm, { hosts: [...step.hosts], renewal: undefined }, options)
  }
}

/** Moves the guest, or counts the failure. */
async function move(
  { vms, attempt: version, context: { logger } }: RenewalDeps,
  { name }: VmDefinition,
  to: NodeId,
  options: AbortOptions,
): Promise<void> {
  const late = AbortSignal.timeout(MOVE_MS_MAX)
  const signal = AbortSignal.any([late, ...(options.signal ? [options.signal] : [])])
  try {
    await vmMigrate(vms, { name, to }, { signal })
  } catch (error) {
    options.signal?.throwIfAborted()
    if (codeOf(error) === 'ERR_LEASE_UNAVAILABLE') throw error
    const why = messageOf(error).slice(0, REFUSAL_CHARS_MAX)
    logger.log('warn', 'VM not moved to a new host process', { vm: name, to, why })
    const count = ({ failedMoves }: VmDefinition): VmDefinition['failedMoves'] => {
      const before = failedMoves?.version === version ? failedMoves.count : 0
      return { version, count: before + 1, why }
    }
    await vms.definitions.change(name, (now) => ({ ...now, failedMoves: count(now) }), options)
  }
}
