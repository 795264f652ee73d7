/** Finishes a change whose command has gone, or undoes it if that is not possible. */
import { codeOf, NotReadyError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { OpenContent } from '../../core/model/project-source.ts'
import { ComposeFailedError } from '../../errors.ts'
import type { Call } from '../call.ts'
import type { ProjectView } from '../commands.ts'
import type { Context, Vm } from '../context.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import { findGuest } from '../guest/vm.ts'
import { awaitBoot } from '../guest/await-boot.ts'
import { fingerprintOf } from './undo-point.ts'
import { applyRevert, endRollback, planRevert, publish } from './rollback.ts'
import {
  applyOrder,
  applyUpdate,
  fail,
  hasTouched,
  judge,
  lastGoodOf,
  type Order,
  sealOf,
} from './apply.ts'
import { keepingLog } from './log.ts'
import { mishapOf } from './events.ts'
import { type Change, end, hasRolledBack, isInterruption } from './change.ts'

const RETRY_MS = 5_000

/** The files are in place before a service changes. Until then, only the command has them. */
const openLost: OpenContent = () => {
  throw new ComposeFailedError('the deploy was interrupted before its files were uploaded')
}

/** Needs the project's lock. The change stays under way if it rejects, or has to wait. */
export async function finishChange(context: Context, name: string, call: Call): Promise<void> {
  const record = await context.records.get(name, call)
  const { underway } = record
  if (underway === undefined || record.stage === 'removing') return
  const change = { context, record, underway, isResumed: true }
  const vm = await findGuest(context, record, call)
  if (vm?.isRollingBack || vm?.startsAgain) return
  try {
    await continueChange(change, vm?.state, call)
  } catch (error) {
    if (mayPass(error, call)) throw error
    if (underway.kind === 'deploy' || underway.kind === 'update') await undo(change, call)
    else await end(change, mishapOf(name, underway, 'failed'), call)
  }
  const { underway: next = underway } = await context.records.get(name, call)
  if (next.id !== underway.id) await finishChange(context, name, call)
}

/**
 * Finishes an interrupted rollback or restore, for a change that takes the published ports and
 * names as given. It needs the project's lock.
 */
export async function finishPublishing(context: Context, name: string, call: Call): Promise<void> {
  const isDue = async (): Promise<boolean> => {
    const { kind } = (await context.records.find(name, call))?.underway ?? {}
    return kind === 'rollback' || kind === 'publish'
  }
  if (!(await isDue())) return
  await finishChange(context, name, call)
  if (!(await isDue())) return
  const fix = 'repeat the command when its guest runs again'
  throw new NotReadyError(`a rollback or a restore of ${name} is not finished`, { fix })
}

async function continueChange(
  change: Change,
  state: Vm['state'] | undefined,
  call: Call,
): Promise<unknown> {
  const { context, record, underway } = change
  const { kind, step, isRestored } = underway
  if (kind === 'rollback') {
    // Repeating it would also drop what was written since its hosts have finished it.
    if (await hasRolledBack(change, call)) return await endRollback(change, call)
    return await end(change, mishapOf(record.name, underway, 'dropped'), call)
  }
  if (kind === 'publish') {
    // During the boot, a restore asks for the former address, which the names must not take.
    if (isRestored && state !== 'stopped')
      await withEngineRetries(context, record, call, async () => {})
    return await retrying(change, call, () => publish(change, call))
  }
  const hasBegun = kind === 'revert' || step !== undefined
  if (state !== 'running' && (hasBegun || record.pending)) return undefined
  if (!hasBegun) return await fail(change, 'dropped', call)
  if (kind === 'revert') return await retrying(change, call, () => applyRevert(change, call))
  const work = async (own: Call): Promise<{ project: ProjectView }> => {
    own.onProgress(`continuing the interrupted ${kind}`)
    // After a power failure, services look failed until the boot has started them.
    if (step === 'applied') await awaitBoot(context, record, own)
    if (step === 'ordered') await retrying(change, own, () => apply(change, own))
    return { project: await judge(change, own) }
  }
  return await (kind === 'deploy' ? keepingLog(change, call, work) : work(call))
}

/** True if something other than the change is at fault, such as a gateway or the guest. */
function mayPass(error: unknown, call: Call): boolean {
  return isInterruption(error, call) || codeOf(error) === 'ERR_NODE_NOT_READY'
}

/** A step may fail once, because the guest has just booted or moved. */
async function retrying<Result>(
  { context }: Change,
  call: Call,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    if (mayPass(error, call)) throw error
    call.onProgress(`trying again after: ${messageOf(error)}`)
    await pause(RETRY_MS, call.signal, context.clock)
    return await work()
  }
}

async function apply(change: Change, call: Call): Promise<unknown> {
  const { context, record, underway } = change
  if (underway.kind === 'update') return await applyUpdate(change, call)
  // An earlier release has deployed since, and has left the mark.
  if (record.stage === 'deployed') return undefined
  // SAFETY: the seal covers all that reaches beyond the guest.
  const order = (await withEngineRetries(context, record, call, (engine) =>
    engine.readDocument('order', call),
  )) as Order | undefined
  if (!order || sealOf(order) !== underway.seal)
    throw new ComposeFailedError('the guest has lost the order of the deploy')
  return await applyOrder(change, { ...order, open: openLost }, call)
}

/** Turns a deploy or an update into a revert, if it has left a complete version behind. */
async function undo(change: Change, call: Call): Promise<void> {
  const { context, underway } = change
  const record = await context.records.get(change.record.name, call)
  const now = lastGoodOf(record) && (await fingerprintOf(context, record, call))
  if (now && !hasTouched(record, now)) return await fail(change, 'undone', call)
  if (now?.revertsTo === undefined) return await fail(change, 'failed', call)
  const revert = await planRevert(context, record, now, call)
  const fields = { underway: revert, hasFailedChange: true }
  await end(change, mishapOf(record.name, underway, 'undone'), call, fields)
}
