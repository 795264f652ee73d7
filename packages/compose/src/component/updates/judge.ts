/** Watches a project until it is known whether its present version works. */
import { NotReadyError } from '@mycelium/component'
import { pause } from '@mycelium/interface/system'
import { isBootUnderway } from '../../core/status/service-status.ts'
import type { StepResult } from '../../core/updates/guarded-change.ts'
import { Judgement, type Observation } from '../../core/updates/judgement.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { askEngine } from '../status/describe.ts'
import { consoleOf } from '../guest/engine-access.ts'
import { guestOf } from '../guest/vm.ts'
import { offeredSigns, offeredUnanswered } from '../status/health-offers.ts'
import type { ProjectRecord } from '../store.ts'
import type { GuardedRun } from './kinds.ts'

const POLL_INTERVAL_MS = 5_000
/** After this many polls in a row that say nothing, it lets go of the project's lock. */
const BLIND_POLLS_MAX = 60

/** The published ports are judged by what the probes of ADR 128 report. */
export async function observe(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<Observation> {
  const services = await askEngine(context, record, call)
  const unanswered = offeredUnanswered(context.directory, record.name)
  const { shortages } = offeredSigns(context.directory, record.name) ?? {}
  const hasSilentShare = Boolean(shortages?.silentShares.length)
  const isBooting =
    services?.some(({ state }) => state === 'exited') === true &&
    isBootUnderway(await consoleOf(context, record.name, call.signal))
  return { services, unanswered, hasSilentShare, isBooting }
}

/** Rejects with `ERR_NODE_NOT_READY` while a missing machine or share hides the answer. */
export async function judge(
  { context, record, change }: GuardedRun,
  call: Call,
): Promise<StepResult> {
  const { clock } = context
  const { running = [], monitorMs = 0 } = change.baseline ?? {}
  // A job that was running by chance must not make the former version fail.
  const judgement = new Judgement({ running: change.step === 'judge' ? running : [], monitorMs })
  for (let blind = 0; blind < BLIND_POLLS_MAX; await pause(POLL_INTERVAL_MS, call.signal, clock)) {
    call.signal.throwIfAborted()
    const { state } = await guestOf(context, record, call)
    // A new system that cannot boot leaves its guest in any of the other states.
    const isNewSystem = change.candidate.kind === 'system' && change.step === 'judge'
    const isSeen = state === 'running' || (isNewSystem && state !== 'stopped')
    const seen = isSeen ? await observe(context, record, call) : undefined
    const verdict = judgement.note(seen, clock.now())
    if (verdict.type === 'passed') return { type: 'done' }
    if (verdict.type === 'failed') return verdict
    blind = verdict.type === 'unknown' ? blind + 1 : 0
  }
  throw new NotReadyError(`it cannot be seen whether ${record.name} works`)
}
