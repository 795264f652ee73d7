/** Does what `stepOnResume` says with a change whose command has gone. */
import { NotReadyError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { OpenContent } from '../../core/model/project-source.ts'
import { ComposeFailedError } from '../../errors.ts'
import type { Call } from '../call.ts'
import type { ProjectView } from '../commands.ts'
import type { Context } from '../context.ts'
import { awaitBoot } from '../guest/await-boot.ts'
import { findGuest } from '../guest/vm.ts'
import { applyOrder, applyUpdate, readOrder, verifyServices } from './apply.ts'
import { Change } from './change.ts'
import { readDetails } from './deployment.ts'
import { errorKindOf, giveUp, handleError } from './failure.ts'
import { keepingLog } from './log.ts'
import { applyRevert, publishAndEnd, rollBackDisk } from './rollback.ts'
import { type ResumeStep, stepOnResume } from './states.ts'
import { isRecentSnapshot } from './undo-point.ts'

const RETRY_MS = 5_000

/**
 * Needs the project's lock. The change stays under way if this rejects, or has to wait.
 *
 * @param keepsData - if true, it does not begin the rollback that `failure_action` asks for
 */
export async function resumeChange(
  context: Context,
  name: string,
  call: Call,
  keepsData = false,
): Promise<void> {
  const record = await context.records.get(name, call)
  const { underway: entry } = record
  if (entry === undefined || record.stage === 'removing') return
  const guest = await findGuest(context, record, call)
  const step = stepOnResume(entry, { guest, hasUndoPoint: record.pending !== undefined })
  if (step === 'wait') return
  const change = new Change(context, record, entry, true)
  await runStep(change, step, keepsData, call).catch((error: unknown) =>
    handleError(change, error, call),
  )
  // A rollback or a revert leaves an entry for its publishing, and an undone deploy for its revert.
  const { underway: next = entry } = await change.reload(call)
  if (next.id !== entry.id) await resumeChange(context, name, call, keepsData)
}

async function runStep(
  change: Change,
  step: Exclude<ResumeStep, 'wait'>,
  keepsData: boolean,
  call: Call,
): Promise<unknown> {
  switch (step) {
    case 'drop':
      return await giveUp(change, 'dropped', call)
    case 'apply':
      return await verifyAfter(change, call, (own) => retryOnce(change, own, applyAgain))
    case 'verify':
      // After a power failure, services look failed until the boot has started them.
      return await verifyAfter(change, call, (own) => awaitBoot(change.context, change.record, own))
    case 'check-rollback':
      return await checkRollback(change, keepsData, call)
    case 'revert':
      return await retryOnce(change, call, applyRevert)
    case 'publish-after-boot':
      await change.withEngine(call, async () => {})
      return await retryOnce(change, call, publishAndEnd)
    case 'publish':
      return await retryOnce(change, call, publishAndEnd)
  }
}

/** Of the rollbacks that have not reached the guest, only a recent `failure_action` goes on. */
async function checkRollback(change: Change, keepsData: boolean, call: Call): Promise<void> {
  const { context, record, entry, name } = change
  if (!(await change.hasRolledBack(call))) {
    const mayBegin = entry.isFailureAction && !keepsData
    if (!mayBegin || !(await isRecentSnapshot(context, name, entry.to?.name, call)))
      return await change.fail('dropped', call)
    await rollBackDisk(change, await readDetails(context, record, call), call)
  }
  await change.complete('rolling-back', call)
}

/** Runs the rest of a deploy or an update. A deploy stores its output, as its command would. */
async function verifyAfter(
  change: Change,
  call: Call,
  work: (call: Call) => Promise<unknown>,
): Promise<unknown> {
  const { kind } = change.entry
  const rest = async (own: Call): Promise<{ project: ProjectView }> => {
    own.onProgress(`continuing the interrupted ${kind}`)
    await work(own)
    return { project: await verifyServices(change, own) }
  }
  return await (kind === 'deploy' ? keepingLog(change, call, rest) : rest(call))
}

/** A step may fail once, because the guest has just booted or moved. */
async function retryOnce(
  change: Change,
  call: Call,
  work: (change: Change, call: Call) => Promise<unknown>,
): Promise<unknown> {
  try {
    return await work(change, call)
  } catch (error) {
    if (errorKindOf(error, call) !== 'other') throw error
    call.onProgress(`trying again after: ${messageOf(error)}`)
    await pause(RETRY_MS, call.signal, change.context.clock)
    return await work(change, call)
  }
}

/** The files are in place before a service changes. Until then, only the command has them. */
const openLost: OpenContent = () => {
  throw new ComposeFailedError('the deploy was interrupted before its files were uploaded')
}

async function applyAgain(change: Change, call: Call): Promise<unknown> {
  if (change.entry.kind === 'update') return await applyUpdate(change, call)
  // An earlier release, which knows no journal, has deployed since and has left the entry.
  if (change.record.stage === 'deployed') return undefined
  const order = await readOrder(change, call)
  if (order === undefined)
    throw new ComposeFailedError('the guest has lost the order of the deploy')
  return await applyOrder(change, order, openLost, call)
}

/**
 * Finishes an interrupted rollback, or the publishing after a revert or a restore, before a change
 * that takes the published ports and names as given. It needs the project's lock.
 */
export async function finishPublishing(context: Context, name: string, call: Call): Promise<void> {
  const isDue = async (): Promise<boolean> => {
    const { kind } = (await context.records.find(name, call))?.underway ?? {}
    return kind === 'rollback' || kind === 'publish'
  }
  if (!(await isDue())) return
  // The person has chosen another way out of the failed deploy, and expects to keep the data.
  await resumeChange(context, name, call, true)
  if (!(await isDue())) return
  const fix = 'repeat the command when its guest runs again'
  throw new NotReadyError(`a rollback or a restore of ${name} is not finished`, { fix })
}
