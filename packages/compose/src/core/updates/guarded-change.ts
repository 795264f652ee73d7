/**
 * The state machine of a change that nobody watches. It takes a snapshot, applies a candidate,
 * judges it, and returns to the former version if it fails. Its state is stored before and after
 * each step, and each step can be repeated, so any node can go on with it. See ADR 146.
 */
import type { UnixMs } from '@mycelium/interface'
import type { OUTCOMES, STEPS } from '../../constants.ts'

/** A step that fails this often has failed. It may fail once because its guest has just moved. */
const FAILURES_MAX = 2
/** A candidate that is interrupted this often may itself be the cause. */
const STARTS_MAX = 5
/** A snapshot is taken again if it has got this old before anything has changed. */
const SNAPSHOT_AGE_MS_MAX = 600_000
/** `failure_action` drops no more data than was written in this time. */
export const DROPPED_MS_MAX: number = 3 * 3_600_000

export type Step = (typeof STEPS)[number]

export type Outcome = (typeof OUTCOMES)[number]

/** The version to which a change leads. It is in the shared state, so it has no secrets. */
export interface Candidate {
  /** It selects the code that applies it. */
  readonly kind: string
  /** It follows the words "the update of NAME to". */
  readonly label: string
  /** What identifies it, such as the ids of images. If it fails, none of them is tried again. */
  readonly keys: readonly string[]
  /** What its kind needs to apply it. */
  readonly details?: unknown
  /** After this time it no longer starts. */
  readonly notAfter?: UnixMs | undefined
}

/** What was true before the change. */
export interface Baseline {
  readonly snapshot: { readonly name: string; readonly time: UnixMs }
  /** The former version, in the form that the candidate's kind gives it. */
  readonly former: unknown
  /** The services that were running. */
  readonly running: readonly string[]
  /** True if a service had `failure_action: rollback`. */
  readonly mayDropData: boolean
  /** The longest `monitor` of a service. */
  readonly monitorMs: number
}

export interface GuardedChange {
  readonly id: string
  readonly candidate: Candidate
  readonly begunAt: UnixMs
  readonly step: Step
  /** How often the present step has been started, and how often it has failed. */
  readonly starts: number
  readonly failures: number
  readonly baseline?: Baseline | undefined
  /** Why each step that has failed did so, in their order. */
  readonly causes: readonly string[]
  /** True if the candidate has failed before it changed anything. */
  readonly isUntouched?: boolean | undefined
  /** The last of the steps `return` and `roll-back` that has been done. */
  readonly undoneBy?: 'return' | 'roll-back' | undefined
  /** It is set in the step `report`. */
  readonly outcome?: Outcome | undefined
}

/** How a step has ended. One that is interrupted has no result, and is started again. */
export type StepResult =
  | { readonly type: 'done'; readonly baseline?: Baseline }
  | {
      readonly type: 'failed'
      readonly cause: string
      readonly isUntouched?: boolean
      /** True if the engine did not answer. The network may be at fault, so no data is dropped. */
      readonly isEngineUnreachable?: boolean
    }

export function newChange(id: string, candidate: Candidate, now: UnixMs): GuardedChange {
  return { id, candidate, begunAt: now, step: 'snapshot', starts: 0, failures: 0, causes: [] }
}

/** Returns the change whose step is to run next. It must be stored before that step runs. */
export function startStep(change: GuardedChange, now: UnixMs): GuardedChange {
  const { step, starts, baseline, candidate } = change
  if (step === 'report') return change
  const ageMs = now - (baseline?.snapshot.time ?? now)
  if (step === 'apply' && starts === 0 && ageMs > SNAPSHOT_AGE_MS_MAX)
    return startStep(goTo(change, 'snapshot'), now)
  if (step === 'snapshot' && now > (candidate.notAfter ?? now))
    return afterFailure(change, 'its window has closed')
  if ((step === 'snapshot' || step === 'apply') && starts >= STARTS_MAX)
    return startStep(afterFailure(change, `it was interrupted ${starts} times`), now)
  if (step === 'roll-back' && starts === 0 && ageMs > DROPPED_MS_MAX) return endAs(change, 'stuck')
  return { ...change, starts: starts + 1 }
}

/** Returns the change after its step has ended. */
export function endStep(change: GuardedChange, result: StepResult): GuardedChange {
  if (result.type === 'done') return afterSuccess(change, result.baseline)
  const failures = change.failures + 1
  if (failures < FAILURES_MAX && !change.step.startsWith('judge')) return { ...change, failures }
  const { cause, isUntouched, isEngineUnreachable } = result
  return afterFailure(
    { ...change, ...(isUntouched && { isUntouched }) },
    cause,
    isEngineUnreachable,
  )
}

function afterSuccess(change: GuardedChange, baseline: Baseline | undefined): GuardedChange {
  switch (change.step) {
    case 'snapshot':
      return goTo({ ...change, baseline }, 'apply')
    case 'apply':
      return goTo(change, 'judge')
    case 'judge':
      return endAs(change, 'updated')
    case 'return':
      if (change.isUntouched) return endAs(change, 'not-started')
      return goTo({ ...change, undoneBy: 'return' }, 'judge-return')
    case 'judge-return':
      return endAs(change, 'returned')
    case 'roll-back':
      return goTo({ ...change, undoneBy: 'roll-back' }, 'judge-rollback')
    case 'judge-rollback':
      return endAs(change, 'rolled-back')
    case 'report':
      return change
  }
}

function afterFailure(
  before: GuardedChange,
  cause: string,
  isEngineUnreachable = false,
): GuardedChange {
  const change = { ...before, causes: [...before.causes, cause] }
  switch (change.step) {
    case 'snapshot':
      return endAs(change, 'not-started')
    case 'apply':
    case 'judge':
      // Even a candidate that has changed nothing may have left marks that the return removes.
      return goTo(change, 'return')
    case 'return':
    case 'judge-return':
      if (change.isUntouched) return endAs(change, 'not-started')
      if (isEngineUnreachable || !change.baseline?.mayDropData) return endAs(change, 'stuck')
      return goTo(change, 'roll-back')
    case 'roll-back':
    case 'judge-rollback':
      return endAs(change, 'stuck')
    case 'report':
      return before
  }
}

function goTo(change: GuardedChange, step: Step): GuardedChange {
  return { ...change, step, starts: 0, failures: 0 }
}

/** Returns the change in its last step. It must be stored before the history is told. */
export function endAs(change: GuardedChange, outcome: Outcome): GuardedChange {
  return { ...goTo(change, 'report'), outcome }
}
