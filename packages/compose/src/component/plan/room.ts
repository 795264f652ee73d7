/** Checks that there is room for a change of a project's guest. */
import { isConverted, lacksRoom } from '../../core/plan/disk-changes.ts'
import type { Call } from '../call.ts'
import type { ProjectSettings, Result } from '../commands.ts'
import type { Context, Vm } from '../context.ts'
import { measure } from '../status/usage.ts'
import { isRefloored, newVmOf } from '../guest/vm.ts'
import type { ProjectRecord } from '../store.ts'

interface Resize {
  readonly record: ProjectRecord
  readonly vm: Vm
  readonly settings: ProjectSettings
}

/** Adds to the guest's warnings if other programs use the memory that a new size takes. */
export async function surveyGrowth(
  context: Context,
  { record, vm, settings }: Resize,
  call: Call,
): Promise<Pick<Result<'project.plan'>, 'warnings' | 'crowded'>> {
  if (settings.memoryMebibytes === vm.memoryMebibytes && !isRefloored(vm, settings)) return {}
  const { crowded } = await context.call(
    'vm.plan',
    { ...newVmOf(record, settings), fits: true },
    call,
  )
  return crowded ? { crowded, warnings: [...(vm.warnings ?? []), ...crowded] } : {}
}

/**
 * Checks, before a change from `--survive restart`, that the volumes fit beside the images. Returns
 * no refusal for a guest that cannot be measured now. It checks again before it copies.
 */
export async function surveyRoom(
  context: Context,
  { record, vm, settings }: Resize,
  { signal, waitFor }: Call,
): Promise<string[]> {
  if (vm.survive !== 'restart' || vm.state !== 'running' || !isConverted(vm, settings)) return []
  waitFor(`the guest of ${record.name} to measure its volumes`)
  const usage = await measure(context, record, signal).catch(() => signal.throwIfAborted())
  return usage ? lacksRoom(usage, vm, settings) : []
}
