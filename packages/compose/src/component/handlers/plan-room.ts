/** Checks, before a change from `--survive restart`, that the volumes fit beside the images. */
import { isConverted, lacksRoom } from '../../core/disk-changes.ts'
import type { Call } from '../call.ts'
import type { ProjectSettings } from '../commands.ts'
import type { Context, Vm } from '../context.ts'
import { measure } from '../describe-usage.ts'
import type { ProjectRecord } from '../store.ts'

/** Returns no refusal for a guest that cannot be measured now. It checks again before it copies. */
export async function surveyRoom(
  context: Context,
  { record, vm, settings }: { record: ProjectRecord; vm: Vm; settings: ProjectSettings },
  { signal, waitFor }: Call,
): Promise<string[]> {
  if (vm.survive !== 'restart' || vm.state !== 'running' || !isConverted(vm, settings)) return []
  waitFor(`the guest of ${record.name} to measure its volumes`)
  const usage = await measure(context, record, signal).catch(() => signal.throwIfAborted())
  return usage ? lacksRoom(usage, vm, settings) : []
}
