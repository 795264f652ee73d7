/** Begins guarded changes, and carries out their steps. All of it needs the project's lock. */
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { codeOf, ConflictError } from '@mycelium/component'
import { advisedOf, messageOf, withoutRemedy } from '@mycelium/interface/errors'
import { pause, within } from '@mycelium/interface/system'
import {
  type Candidate,
  DROPPED_MS_MAX,
  endAs,
  newChange,
  type StepResult,
} from '../../core/updates/guarded-change.ts'
import { obstacleTo } from '../../core/updates/outcomes.ts'
import type { Call } from '../call.ts'
import { saveLog } from '../deploy/log.ts'
import { finishPublishing } from '../deploy/resume.ts'
import { errorKindOf } from '../deploy/failure.ts'
import type { Context } from '../context.ts'
import { isUnreachable, withEngine, withEngineRetries } from '../guest/engine-access.ts'
import { guestOf } from '../guest/vm.ts'
import { awaitBoot } from '../guest/await-boot.ts'
import { rollBack } from '../deploy/rollback.ts'
import { isRollbackSnapshot, takeSnapshot } from '../deploy/snapshot.ts'
import { drive } from './drive.ts'
import { judge } from './judge.ts'
import type { CandidateKind, CandidateKinds, GuardedRun } from './kinds.ts'
import { reportGuarded, saveGuarded } from '../deploy/guarded-update.ts'

/** A step that changes something has failed if it takes longer. It may have to build an image. */
const STEP_MS_MAX = 3_600_000
/** The pause before a step that has failed is tried again. */
const RETRY_MS = 5_000
/** How many of the last lines of each service are kept from a version that has failed. */
const LOG_LINES_MAX = 40
const LOG_MS_MAX = 30_000

/**
 * Begins a change, which the `Resumer` then runs. Resolves with the reason if it does not.
 * @param refusal - if given, the change only reports the candidate with this cause, and rejects it
 */
export async function beginGuarded(
  { records, clock }: Context,
  name: string,
  candidate: Candidate,
  call: Call,
  refusal?: string,
): Promise<string | undefined> {
  const begun = newChange(randomUUID(), candidate, clock.unixMs())
  const change = refusal === undefined ? begun : endAs({ ...begun, causes: [refusal] }, 'refused')
  const record = await records.get(name, call)
  const obstacle = obstacleTo(record, candidate.keys, change.begunAt)
  if (obstacle === undefined) await records.change(record, () => ({ guarded: { ...change } }), call)
  return obstacle
}

/** Runs a project's guarded change to its end. It stays under way if this rejects, or must wait. */
export async function runGuarded(
  context: Context,
  name: string,
  given: Call,
  kinds: CandidateKinds,
): Promise<void> {
  const call = { ...given, isGuarded: true }
  let record = await context.records.get(name, call)
  const { guarded } = record
  // A later release may know more kinds.
  const kind = guarded && kinds[guarded.candidate.kind]
  if (guarded === undefined || kind === undefined || record.stage === 'removing') return
  await drive(guarded, {
    now: () => context.clock.unixMs(),
    mustWait: async ({ step }) => {
      const { state, startsAgain, isRollingBack } = await guestOf(context, record, call)
      if (isRollingBack || (state === 'stopped' && !startsAgain)) return true
      const needsGuest = step === 'snapshot' || (kind.needsEngine && step !== 'roll-back')
      return needsGuest && state !== 'running'
    },
    save: async (change) => (record = await saveGuarded(context, record, change, call)),
    perform: (change) => perform({ context, record, change }, kind, call),
    report: (change) => reportGuarded(context, record, change, call),
  })
}

async function perform(run: GuardedRun, kind: CandidateKind, call: Call): Promise<StepResult> {
  const { context, change } = run
  const { step, baseline } = change
  if (step.startsWith('judge')) {
    const result = await judge(run, call)
    if (result.type === 'failed' && step === 'judge') await keepEvidence(run, result.cause, call)
    return result
  }
  if (change.failures > 0) await pause(RETRY_MS, call.signal, context.clock)
  try {
    return await within(STEP_MS_MAX, call.signal, (signal) => act(run, kind, { ...call, signal }))
  } catch (error) {
    if (errorKindOf(error, call) === 'interruption') throw error
    if (codeOf(error) === 'ERR_NODE_NOT_READY' && change.causes.length > 0) {
      // A machine that is away must not lead to a rollback that drops data.
      const { state } = await guestOf(context, run.record, call)
      if (state !== 'running' || !isUnreachable((error as Error).cause)) throw error
      return { type: 'failed', cause: 'its engine does not answer', isEngineUnreachable: true }
    }
    if (step !== 'apply') return { type: 'failed', cause: causeOf(error) }
    await keepEvidence(run, messageOf(error), call)
    const isUntouched = isDeepStrictEqual(await versionAsJson(run, kind, call), baseline?.former)
    return { type: 'failed', cause: causeOf(error), isUntouched }
  }
}

async function act(run: GuardedRun, kind: CandidateKind, call: Call): Promise<StepResult> {
  const { context, record, change } = run
  if (change.step === 'snapshot') return await takeBaseline(run, kind, call)
  if (change.step === 'apply') {
    // After a power failure, the boot starts the services too.
    if (kind.needsEngine) await awaitBoot(context, record, call)
    await kind.apply(run, call)
  } else if (change.step === 'return') await kind.goBack(run, call)
  else await rollBackOnce(run, call)
  return { type: 'done' }
}

async function takeBaseline(run: GuardedRun, kind: CandidateKind, call: Call): Promise<StepResult> {
  const { context, record } = run
  await awaitBoot(context, record, call)
  const former = await versionAsJson(run, kind, call)
  if (former === undefined)
    return {
      type: 'failed',
      cause: 'its guest keeps no version to return to until its next deploy',
    }
  const { policy, services } = await withEngineRetries(context, record, call, async (engine) => ({
    policy: await engine.updatePolicy(call),
    services: await engine.services(call),
  }))
  const running = services.flatMap(({ name, state }) => (state === 'running' ? name : []))
  const { name, time } = await takeSnapshot(context, record, { reason: 'update' }, call)
  return { type: 'done', baseline: { snapshot: { name, time }, former, running, ...policy } }
}

async function versionAsJson(run: GuardedRun, kind: CandidateKind, call: Call): Promise<unknown> {
  const version = await kind.versionOf(run, call)
  return version === undefined ? undefined : JSON.parse(JSON.stringify(version))
}

/** A second rollback would also drop what was written since the first. */
async function rollBackOnce({ context, record, change }: GuardedRun, call: Call): Promise<void> {
  const { name } = record
  const { name: snapshot = '', time = 0 } = change.baseline?.snapshot ?? {}
  await finishPublishing(context, name, call)
  const all = await context.vmDisks.list(name, call)
  const position = all.findIndex((one) => one.name === snapshot)
  if (position >= 0 && all.slice(position).some(isRollbackSnapshot)) return
  // The project may have been used for days since an earlier attempt was interrupted.
  if (context.clock.unixMs() - time > DROPPED_MS_MAX)
    throw new ConflictError('it would drop more than three hours of data')
  await rollBack(context, name, snapshot, call)
}

/** The errors of the engine may quote the Compose file, so they stay in the guest. */
function causeOf(error: unknown): string {
  if (codeOf(error)?.startsWith('ERR_COMPOSE_')) return 'its services could not be replaced'
  return withoutRemedy(advisedOf(error)).replace(/\n.*/s, '')
}

/** Stores why a version has failed, and its last output, since a return removes its containers. */
async function keepEvidence(
  { context, record, change }: GuardedRun,
  cause: string,
  call: Call,
): Promise<void> {
  const lines: string[] = []
  await within(LOG_MS_MAX, call.signal, (signal) =>
    withEngine(context, record, async (engine) => {
      for await (const { service, line } of engine.logs({ tail: LOG_LINES_MAX, signal }))
        lines.push(`${service} | ${line}`)
    }),
  ).catch((error: unknown) => lines.push(`the logs cannot be read: ${messageOf(error)}`))
  const failure = `the update to ${change.candidate.label} has failed: ${cause}`
  await saveLog(context, record, [...lines, ...failure.split('\n')], call)
}
