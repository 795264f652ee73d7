/** Gives a project a newer system and newer images, in the states of `states.ts`. */
import { codeOf } from '@mycelium/component'
import { floorAfterUpdate } from '../../core/plan/memory-floor.ts'
import type { ProjectEngine } from '../../engine/project-engine.ts'
import type { Call } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { checkStarted, guestOf } from '../guest/vm.ts'
import { siteOf } from '../https/sites.ts'
import { changeUpdates } from '../update-store.ts'
import { applyUpdate, verifyServices, withPulls } from './apply.ts'
import { Change } from './change.ts'
import { handlingErrors } from './failure.ts'
import { finishPublishing } from './resume.ts'
import { saveUndoPoint } from './undo-point.ts'

/** Handles the command, under the project's lock. */
export async function update(
  context: Context,
  { name, only }: Input<'project.update'>,
  call: Call,
): Promise<Result<'project.update'>> {
  await finishPublishing(context, name, call)
  checkStarted(await guestOf(context, await context.records.get(name, call), call))
  const change = await Change.begin(context, name, { kind: 'update' }, call)
  const inEngine = <Answer>(work: (engine: ProjectEngine) => Promise<Answer>): Promise<Answer> =>
    withPulls(change, 'update the images', call, work)
  return await handlingErrors(change, call, async () => {
    const changes = only === 'images' ? [] : await renewSystem(change, call)
    if (only === undefined && siteOf(change.record)?.isPassedThrough === false)
      await inEngine((engine) => engine.renewProxy(call))
    // Without newer images, there is nothing to apply, and the services are only verified.
    if (await inEngine(async (engine) => only !== 'system' && engine.wouldUpdate(call))) {
      await saveUndoPoint(context, change.record, 'update', call)
      await change.complete('preparing', call)
      changes.push(...(await applyUpdate(change, call)))
    }
    if (only !== 'system' && change.record.updates?.check) {
      const check = { at: context.clock.unixMs() }
      await changeUpdates(context.records, change.record, () => ({ check }), call)
    }
    return { project: await verifyServices(change, call), changes }
  })
}

/** Restarts the guest if there is a newer kernel or engine, and describes what has changed. */
async function renewSystem({ context, record, name }: Change, call: Call): Promise<string[]> {
  call.onProgress('looking for a newer kernel and engine, with which the guest would restart')
  call.waitFor(`the newest system for ${name}`)
  const vm = await guestOf(context, record, call)
  const memoryFloorMebibytes = floorAfterUpdate(vm)
  const floor = memoryFloorMebibytes && { memoryFloorMebibytes }
  const { isRestarted, vm: renewed } = await context
    .call('vm.change', { name, renewSystem: true, ...floor }, call)
    .catch((error: unknown) => {
      if (error instanceof Error && codeOf(error) === 'ERR_IMAGES_GUEST')
        error.message += `; to update only its images: mycelium update ${name} --only images`
      throw error
    })
  const changes = isRestarted ? ['the guest has a newer system or newer devices'] : []
  const size = vm.memoryMebibytes
  if ((floor || vm.lacksCeiling) && !renewed.lacksCeiling)
    changes.push(`its ${size} MiB are now a ceiling; --memory ${size} reserves them all`)
  return changes
}
