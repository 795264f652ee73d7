import type { ProjectSource } from '../../core/model/project-source.ts'
import type { ProjectChanges } from '../../engine/apply/apply.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import type { ProjectRecord } from '../store.ts'

/**
 * Moves the engine's default bridge out of a reserved subnet, which takes a reboot. It comes before
 * the pulls, because the bridge also hides a registry in that subnet.
 */
export async function moveBridge(
  context: Context,
  record: ProjectRecord,
  source: ProjectSource,
  call: Call,
): Promise<ProjectChanges> {
  const change = await withEngineRetries(context, record, call, (engine) =>
    engine.prepareBridge(source, call),
  )
  if (change?.to === undefined) return { changes: [], conflicts: change ? [change.line] : [] }
  const { name } = record
  call.onProgress(change.line)
  call.waitFor(`the guest of ${name} to restart`)
  await context.call('vm.stop', { name }, call)
  await context.call('vm.start', { name }, call)
  return { changes: [change.line], conflicts: [] }
}
