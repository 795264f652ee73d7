/**
 * The states of a change, and the rules that say what comes next. This file does no I/O.
 *
 * A change is a deploy, an update, a rollback (with data), a revert (without) or a restore. It runs
 * under the project's lock, and keeps an entry in the project's record: `underway`, its journal.
 *
 *     deploy.ts, update.ts   preparing -> applying -> verifying -> ended
 *     rollback.ts            rolling-back or reverting -> publishing -> ended
 *     restore.ts             publishing -> ended
 *
 * A command goes through these states in a straight line. If it is interrupted, its entry stays,
 * and any full node goes on from there (`resume.ts`). `failure.ts` handles the errors of both. An
 * update without newer images applies nothing, so it verifies while its entry says `preparing`.
 *
 * While it prepares, a deploy stores an undo point (`undo-point.ts`) and an order (`apply.ts`),
 * which is all that another node needs to apply it.
 * `call.isGuarded` marks a change that is one step of an unattended update (`guarded-update.ts`).
 */

export type State =
  /** The command readies the guest. No service has changed, and only the command can go on. */
  | 'preparing'
  /** The services are replaced, and then their ports and names are published. */
  | 'applying'
  /** The change waits for the services, whose health decides whether it has succeeded. */
  | 'verifying'
  /** The guest's hosts return its disk to a snapshot. */
  | 'rolling-back'
  /** The engine returns to its previous version. */
  | 'reverting'
  /** The disk is in place, and the record, the ports and the names are made to match it. */
  | 'publishing'

/** The fields of a journal entry that these rules read. Released nodes share its stored form. */
export interface Entry {
  readonly kind: 'deploy' | 'update' | 'rollback' | 'revert' | 'publish'
  readonly step?: 'ordered' | 'applied' | undefined
  readonly isRestored?: boolean | undefined
}

/** The `step` of an entry in these states: what is complete. Others follow from its `kind`. */
export const STORED_STEPS = { applying: 'ordered', verifying: 'applied' } as const

export function stateOf({ kind, step }: Entry): State {
  if (kind === 'rollback') return 'rolling-back'
  if (kind === 'revert') return 'reverting'
  if (kind === 'publish') return 'publishing'
  if (step === undefined) return 'preparing'
  return step === STORED_STEPS.applying ? 'applying' : 'verifying'
}

/** The state that follows when the work of a state has succeeded. */
export const NEXT_STATE = {
  preparing: 'applying',
  applying: 'verifying',
  verifying: 'ended',
  'rolling-back': 'publishing',
  reverting: 'publishing',
  publishing: 'ended',
} as const satisfies Record<State, State | 'ended'>

export interface Guest {
  readonly state: string
  /** True while its hosts roll its disk back, or are about to start it. */
  readonly isRollingBack?: boolean | undefined
  readonly startsAgain?: boolean | undefined
}

export type ResumeStep =
  | 'wait'
  | 'drop'
  | 'apply'
  | 'verify'
  | 'check-rollback'
  | 'revert'
  | 'publish'
  | 'publish-after-boot'

/** Says what a node does with a change whose command has gone. */
export function stepOnResume(
  entry: Entry,
  { guest, hasUndoPoint }: { readonly guest: Guest | undefined; readonly hasUndoPoint: boolean },
): ResumeStep {
  if (guest?.isRollingBack || guest?.startsAgain) return 'wait'
  const isRunning = guest?.state === 'running'
  switch (stateOf(entry)) {
    case 'preparing':
      // Only the engine can confirm that the services are still those of the undo point.
      return isRunning || !hasUndoPoint ? 'drop' : 'wait'
    case 'applying':
      return isRunning ? 'apply' : 'wait'
    case 'verifying':
      return isRunning ? 'verify' : 'wait'
    case 'rolling-back':
      // A second rollback would also drop what was written since the first.
      return 'check-rollback'
    case 'reverting':
      return isRunning ? 'revert' : 'wait'
    case 'publishing':
      // During the boot, a restore asks for the former address, which the names must not take.
      return entry.isRestored && guest?.state !== 'stopped' ? 'publish-after-boot' : 'publish'
  }
}

/**
 * An `interruption` is an abort, an outage of the shared state, or an engine out of reach. With
 * `not-ready`, something else is missing for now, such as a gateway.
 */
export type ErrorKind = 'interruption' | 'not-ready' | 'other'

/** Says what follows an error. With `leave`, the entry stays, and the change is resumed later. */
export function stepOnError(
  { kind }: Entry,
  { error, isResumed }: { readonly error: ErrorKind; readonly isResumed: boolean },
): 'leave' | 'give-up' | 'undo' | 'fail' | 'fail-unless-rolling-back' {
  if (error === 'interruption' || (isResumed && error === 'not-ready')) return 'leave'
  // A command's user sees the error, and decides. If the command has gone, the change is undone.
  if (kind === 'deploy' || kind === 'update') return isResumed ? 'undo' : 'give-up'
  return isResumed ? 'fail' : 'fail-unless-rolling-back'
}

/** Digests of the engine's containers, and of the version to which it would revert. */
interface Digests {
  readonly containers?: string | undefined
  readonly revertTarget?: string | undefined
}

/** True if the engine has changed services since the undo point, or cannot say. */
export function hasTouchedServices(
  undoPoint: (Digests & { readonly replacesFailure?: boolean | undefined }) | undefined,
  now: (Digests & { readonly revertsTo?: string | undefined }) | undefined,
): boolean {
  if (now === undefined || now.revertTarget !== undoPoint?.revertTarget) return true
  // After a deploy by an earlier release, the guest keeps no versions.
  const targetHidesChanges = now.revertsTo === undefined || undoPoint?.replacesFailure === true
  return targetHidesChanges && now.containers !== undoPoint?.containers
}
