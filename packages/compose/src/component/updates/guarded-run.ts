import type { GuardedChange } from '../../core/updates/guarded-change.ts'
import type { Context } from '../context.ts'
import type { ProjectRecord } from '../store.ts'

/** A guarded change, and its project as it was when the step began. */
export interface GuardedRun {
  readonly context: Context
  readonly record: ProjectRecord
  readonly change: GuardedChange
}
