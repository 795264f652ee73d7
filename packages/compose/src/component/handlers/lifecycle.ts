/** Handles the commands that change a project between deploys. */
import { floorAfterUpdate } from '../../core/plan/memory-floor.ts'
import { codeOf, ConflictError } from '@mycelium/component'
import type { ProjectEngine } from '../../engine/project-engine.ts'
import { type Call, SHARED_STATE } from '../call.ts'
import { applyUpdate, attempting, judge } from '../deploy/apply.ts'
import { finishPublishing } from '../deploy/resume.ts'
import { advance, begin, type Change } from '../deploy/change.ts'
import type { Input, Result } from '../commands.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import type { Context } from '../context.ts'
import { endFollowing } from '../deploy/following.ts'
import { describeSettled } from '../status/describe.ts'
import { withEngineRetries, withEngine } from '../guest/engine-access.ts'
import { checkStarted, explainingFailure, findGuest, guestOf } from '../guest/vm.ts'
import { siteOf } from '../https/sites.ts'
import { beginChange } from '../deploy/undo-point.ts'
import type { ProjectRecord } from '../store.ts'
import { changeUpdates } from '../update-store.ts'

type Chosen = Input<'project.start'>
type Changed = Result<'project.start'>

export async function restart(
  context: Context,
  { name, services }: Chosen,
  call: Call,
): Promise<Changed> {
  const record = await context.records.get(name, call)
  await switchServices(context, record, { verb: 'restart', services }, call)
  await context.sites.askForCheck(name, call)
  return { project: await describeSettled(context, record, call), changes: [] }
}

export async function start(
  context: Context,
  { name, services }: Chosen,
  call: Call,
): Promise<Changed> {
  const record = await context.records.get(name, call)
  const { state } = await guestOf(context, record, call)
  call.waitFor(`the guest of ${name} to start`)
  if (state === 'stopped') await context.call('vm.start', { name }, call)
  await switchServices(context, record, { verb: 'start', services }, call)
  // A certificate may have expired while the project was stopped.
  await context.sites.askForCheck(name, call)
  return { project: await describeSettled(context, record, call), changes: [] }
}

/** Stops the given services or, if none is given, all services and the guest. */
export async function stop(
  context: Context,
  { name, services }: Chosen,
  call: Call,
): Promise<Changed> {
  const record = await context.records.get(name, call)
  const { state } = await guestOf(context, record, call)
  if (services.length > 0) await switchServices(context, record, { verb: 'stop', services }, call)
  else {
    if (state === 'running') {
      call.waitFor(`the services of ${name} to stop`)
      // Stop services in order, with their grace periods. A broken engine must not block the
      // shutdown.
      await withEngine(context, record, (engine) => engine.stop([], call)).catch(
        (error: unknown) => {
          call.signal.throwIfAborted()
          call.onProgress(`its services will stop with its guest: ${(error as Error).message}`)
        },
      )
    }
    call.waitFor(`the guest of ${name} to shut down`)
    await context.call('vm.stop', { name }, call)
  }
  return { project: await describeSettled(context, record, call), changes: [] }
}

async function switchServices(
  context: Context,
  record: ProjectRecord,
  { verb, services }: { readonly verb: 'start' | 'stop' | 'restart' } & Pick<Chosen, 'services'>,
  call: Call,
): Promise<void> {
  await withEngineRetries(context, record, call, (engine) => {
    call.waitFor(`${services.join(', ') || `the services of ${record.name}`} to ${verb}`)
    return engine[verb](services, call)
  })
}

export async function update(
  context: Context,
  { name, only }: Input<'project.update'>,
  call: Call,
): Promise<Changed> {
  await finishPublishing(context, name, call)
  const record = await context.records.get(name, call)
  checkStarted(await guestOf(context, record, call))
  const change = await begin(context, record, { kind: 'update' }, call)
  return await attempting(change, call, async () => {
    const changes = await updateParts(change, only, call)
    return { project: await judge(change, call), changes }
  })
}

async function updateParts(
  change: Change,
  only: Input<'project.update'>['only'],
  call: Call,
): Promise<string[]> {
  const { context, record } = change
  const { name } = record
  const changes: string[] = []
  if (only !== 'images') {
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
    if (isRestarted) changes.push('the guest has a newer system or newer devices')
    const size = vm.memoryMebibytes
    if ((floor || vm.lacksCeiling) && !renewed.lacksCeiling)
      changes.push(`its ${size} MiB are now a ceiling; --memory ${size} reserves them all`)
  }
  const inEngine = <Answer>(work: (engine: ProjectEngine) => Promise<Answer>): Promise<Answer> =>
    withEngineRetries(context, record, call, (engine) => {
      call.waitFor(`the engine of ${name} to update the images`)
      return work(engine)
    }).catch(explainingFailure(context, record, call))
  if (only === undefined && siteOf(record)?.isPassedThrough === false)
    await inEngine((engine) => engine.renewProxy(call))
  const isChanged = await inEngine(async (engine) => only !== 'system' && engine.wouldUpdate(call))
  if (isChanged) {
    await beginChange(context, record, 'update', call)
    await advance(change, { step: 'ordered' }, call)
    changes.push(...(await applyUpdate(change, call)))
  }
  if (only !== 'system' && record.updates?.check) {
    const check = { at: context.clock.unixMs() }
    await changeUpdates(context.records, record, () => ({ check }), call)
  }
  return changes
}

/**
 * Removes a project, without needing its engine or key. The record is deleted last, so an
 * interrupted removal can be repeated.
 */
export async function remove(
  context: Context,
  { name, volumes }: Input<'project.remove'>,
  call: Call,
): Promise<Result<'project.remove'>> {
  const { records } = context
  const record = await records.get(name, call)
  if (await findGuest(context, record, call)) {
    if (!volumes && record.stage !== 'new') {
      throw new ConflictError(
        `the volumes, files and passwords of ${name} would be deleted permanently. ` +
          `To keep them: mycelium stop ${name}. To delete them: mycelium rm ${name} --volumes`,
      )
    }
    await records.change(record, () => ({ stage: 'removing' }), call)
    const { vms } = await context.call('house.list', {}, call)
    call.waitFor(`the gateways to close the ports of ${name}`)
    if (vms.some(({ vm }) => vm === name)) await context.call('house.unpublish', { vm: name }, call)
    call.onProgress(`stopping the guest of ${name}`)
    call.waitFor(`the guest of ${name} to shut down`)
    await context.call('vm.stop', { name }, call)
    call.waitFor(`the disks of ${name} to be deleted`)
    await context.call('vm.delete', { name }, call)
    call.waitFor(SHARED_STATE)
  }
  await context.sites.replace(name, () => undefined, call)
  await new ProjectNetworks(context, record).leave(call)
  await endFollowing(context, record, call)
  await records.delete(record, call)
  return { name }
}
