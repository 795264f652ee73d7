/** Runs the state machine of a guarded change. The simulation runs this file too. */
import type { UnixMs } from '@mycelium/interface'
import {
  endStep,
  type GuardedChange,
  startStep,
  type StepResult,
} from '../../core/updates/guarded-change.ts'

/** Each of these may reject at any point. The change then goes on from what was last saved. */
export interface ChangeEffects {
  readonly now: () => UnixMs
  /** True if the step has to wait, such as for its guest to be started. */
  readonly mustWait: (change: GuardedChange) => Promise<boolean>
  readonly save: (change: GuardedChange) => Promise<unknown>
  readonly perform: (change: GuardedChange) => Promise<StepResult>
  readonly report: (change: GuardedChange) => Promise<unknown>
}

/** Resolves when the change has been reported, or has to wait. */
export async function drive(saved: GuardedChange, effects: ChangeEffects): Promise<void> {
  let change = saved
  while (change.step !== 'report') {
    if (await effects.mustWait(change)) return
    change = startStep(change, effects.now())
    await effects.save(change)
    if (change.step === 'report') break
    change = endStep(change, await effects.perform(change))
    await effects.save(change)
  }
  await effects.report(change)
}
