/** Does what `stepOnError` says after an error, for a command and for a resumed change alike. */
import { codeOf } from '@mycelium/component'
import type { Call } from '../call.ts'
import { isUnreachable } from '../guest/engine-access.ts'
import { findGuest, guestOf } from '../guest/vm.ts'
import { isOutage } from '../project-lock.ts'
import { wayBack } from '../status/describe.ts'
import type { JournalEntry, ProjectRecord } from '../store.ts'
import type { Change } from './change.ts'
import { parseDeployment, parseDetails, recordFieldsOf, returnToDeployment } from './deployment.ts'
import type { Failure } from './events.ts'
import { type ErrorKind, hasTouchedServices, stateOf, stepOnError } from './states.ts'
import { lastGoodOf, readFingerprint, revertEntryOf } from './undo-point.ts'

export function errorKindOf(error: unknown, { signal }: Call): ErrorKind {
  if (signal.aborted || isOutage(error) || isUnreachable(error)) return 'interruption'
  return codeOf(error) === 'ERR_NODE_NOT_READY' ? 'not-ready' : 'other'
}

/** Runs the work of a command. After an error, it cleans up, and still rejects with that error. */
export async function handlingErrors<Result>(
  change: Change,
  call: Call,
  work: (call: Call) => Promise<Result>,
): Promise<Result> {
  try {
    return await work(call)
  } catch (error) {
    // If this fails too, the entry stays, and the change is resumed.
    await handleError(change, error, call).catch(() => {})
    throw error
  }
}

/** Ends the change, or rejects with the error if the change is left to be resumed. */
export async function handleError(change: Change, error: unknown, call: Call): Promise<void> {
  const { context, entry, isResumed } = change
  switch (stepOnError(entry, { error: errorKindOf(error, call), isResumed })) {
    case 'leave':
      throw error
    case 'give-up':
      return await giveUp(change, 'failed', call)
    case 'undo':
      return await undo(change, call)
    case 'fail':
      return await change.fail('failed', call, unpublishedFieldsOf(entry))
    case 'fail-unless-rolling-back':
      if (!(await guestOf(context, change.record, call)).isRollingBack)
        await change.fail('failed', call)
  }
}

/**
 * Returns the fields of a project whose disk has gone back, and whose ports and names could not
 * follow. It is unfinished until its next change. A restore has stored its fields already.
 */
function unpublishedFieldsOf(entry: JournalEntry): Partial<ProjectRecord> {
  const details = entry.kind === 'publish' && !entry.isRestored && parseDetails(entry.details)
  if (!details) return {}
  // These two say what is published.
  const { isShared: _, https: __, ...fields } = recordFieldsOf(details)
  return { ...fields, stage: 'deploying', previous: details.previous, pending: undefined }
}

/**
 * Ends a deploy or an update that cannot go on. If it has touched no service, the project gets its
 * former deployment back. Otherwise the services stay as they are, and the user is told how to
 * revert them. In both cases the guest keeps its new settings, the following of a repository stays
 * as the deploy has set it, and a site that was closed to the Internet stays closed.
 */
export async function giveUp(change: Change, failure: Failure, call: Call): Promise<void> {
  if (!(await change.isUnderway(call))) return
  const { context, record, entry } = change
  // A deploy that expects no change of services or ports stores no undo point.
  const isUnchanged = record.pending === undefined && stateOf(entry) === 'applying'
  const lastGood = isUnchanged ? parseDeployment(entry.former) : lastGoodOf(record)
  if (lastGood === undefined) return await change.fail(failure, call)
  if (!isUnchanged && (await mayHaveTouchedServices(change, call))) {
    call.onProgress(wayBack(record.name))
    return await change.fail(failure, call, { hasFailedChange: true })
  }
  await returnToDeployment(context, record, { ...lastGood, previous: record.previous }, call)
  await change.fail(failure, call)
}

async function mayHaveTouchedServices({ context, record }: Change, call: Call): Promise<boolean> {
  const isRunning = (await findGuest(context, record, call))?.state === 'running'
  const now = isRunning ? await readFingerprint(context, record, call) : undefined
  return hasTouchedServices(record.pending, now)
}

/** Replaces a deploy or an update with a revert, if the engine has a version to return to. */
async function undo(change: Change, call: Call): Promise<void> {
  const { context } = change
  const record = await change.reload(call)
  const now = lastGoodOf(record) && (await readFingerprint(context, record, call))
  if (now && !hasTouchedServices(record.pending, now)) return await giveUp(change, 'undone', call)
  if (now?.revertsTo === undefined) return await giveUp(change, 'failed', call)
  const underway = await revertEntryOf(context, record, now, call)
  await change.fail('undone', call, { underway, hasFailedChange: true })
}
