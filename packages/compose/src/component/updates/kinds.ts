/** How each kind of candidate is applied and undone. All of it can be repeated. */
import * as z from 'zod'
import type { GuardedChange } from '../../core/updates/guarded-change.ts'
import { ComposeFailedError } from '../../errors.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { Change } from '../deploy/change.ts'
import { returnToDeployment } from '../deploy/deployment.ts'
import { saveLog } from '../deploy/log.ts'
import { applyRevert, publishAndEnd, revert } from '../deploy/rollback.ts'
import { lastGoodOf, retireUndoPoint, saveUndoPoint } from '../deploy/undo-point.ts'
import { awaitBoot } from '../guest/await-boot.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import { storedSystem } from '../schemas/updates.ts'
import type { ProjectRecord } from '../store.ts'

/** A guarded change, and its project as it was when the step began. */
export interface GuardedRun {
  readonly context: Context
  readonly record: ProjectRecord
  readonly change: GuardedChange
}

export interface CandidateKind {
  /** True if `apply` and `goBack` have to wait while the guest does not run. */
  readonly needsEngine: boolean
  /** Returns the present version as JSON, or undefined if there is none to which it can return. */
  readonly versionOf: (run: GuardedRun, call: Call) => Promise<unknown>
  readonly apply: (run: GuardedRun, call: Call) => Promise<unknown>
  /** Brings `baseline.former` back, and keeps the data. */
  readonly goBack: (run: GuardedRun, call: Call) => Promise<void>
}

const imageIds = z.record(z.string(), z.string())

/** For the candidates that the engine records as a version, and so can revert. */
export const IN_ENGINE: Omit<CandidateKind, 'apply'> = {
  needsEngine: true,
  versionOf: async (run, call) => (await fingerprint(run, call)).version,
  goBack: revertToFormer,
}

export type CandidateKinds = Readonly<Record<string, CandidateKind>>

/** The kinds of a scheduled update. `git/follower.ts` adds that of a commit. */
export const SCHEDULED_KINDS: CandidateKinds = {
  /** Its details are the ids of images that the guest has pulled, by service. */
  images: { ...IN_ENGINE, apply: useImages },
  /** Its details are a system that some node has built. */
  system: {
    needsEngine: false,
    versionOf: ({ context, record }, call) => context.vmSystems.read(record.name, call),
    apply: (run, call) => bootWith(run, run.change.candidate.details, call),
    goBack: (run, call) => bootWith(run, run.change.baseline?.former, call),
  },
}

function bootWith({ context, record }: GuardedRun, wanted: unknown, call: Call): Promise<void> {
  return context.vmSystems.bootWith(record.name, storedSystem.parse(wanted), call)
}

function fingerprint({ context, record }: GuardedRun, call: Call) {
  return withEngineRetries(context, record, call, (engine) => engine.fingerprint(call))
}

async function useImages({ context, record, change }: GuardedRun, call: Call): Promise<void> {
  const ids = imageIds.parse(change.candidate.details)
  await saveUndoPoint(context, record, 'update', call)
  const lines = [`the scheduled update to ${change.candidate.label}:`]
  const onProgress = (line: string): void => {
    lines.push(line)
    call.onProgress(line)
  }
  await withEngineRetries(context, record, { ...call, onProgress }, (engine, own) =>
    engine.useImages(ids, own),
  )
  const ended = await retireUndoPoint(context, record.name, call)
  await context.records.change(record, () => ended, call)
  await saveLog(context, record, lines, call)
}

/** A second revert would undo the first, so it reverts only if that leads to the former version. */
async function revertToFormer(run: GuardedRun, call: Call): Promise<void> {
  const { context, record, change } = run
  const { underway, previous } = record
  await awaitBoot(context, record, call)
  if (underway?.kind === 'revert' || underway?.kind === 'publish') {
    const begun = new Change(context, record, underway)
    if (underway.kind === 'revert') await applyRevert(begun, call)
    await publishAndEnd(begun, call)
  } else if ((await fingerprint(run, call)).revertTarget === change.baseline?.former)
    await revert(context, record.name, call)
  else {
    const before = lastGoodOf(record)
    if (before) await returnToDeployment(context, record, { ...before, previous }, call)
    await context.records.change(record, () => ({ underway: undefined }), call)
  }
  if ((await fingerprint(run, call)).version === undefined)
    throw new ComposeFailedError('the guest no longer keeps the former version')
}
