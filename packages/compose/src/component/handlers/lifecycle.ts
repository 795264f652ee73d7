/** Handles the commands that start, stop and restart a project or its services. */
import type { Call } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { withEngine, withEngineRetries } from '../guest/engine-access.ts'
import { guestOf } from '../guest/vm.ts'
import { describeSettled } from '../status/describe.ts'
import type { ProjectRecord } from '../store.ts'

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
