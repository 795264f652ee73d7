import type { NodeContext, RunningComponent, SharedState } from '@mycelium/component'
import { toDo } from '@mycelium/interface/errors'
import { BACKUPS_PREFIX, NO_TARGET_FIX } from './constants.ts'

/** Creates the component that says in `status` that projects have no backup at all. */
export function createBackupAdvice({ state }: NodeContext & SharedState): RunningComponent {
  let hasTarget = true
  return {
    handlers: {},
    refresh: async () => {
      hasTarget = (await state.range({ prefix: BACKUPS_PREFIX }, { limit: 1 })).items.length > 0
    },
    status: () => ({
      fields: hasTarget
        ? {}
        : { backupAdvice: toDo('none: no project is backed up', NO_TARGET_FIX) },
    }),
  }
}
