/** Handles the commands for a project's files, volumes and passwords. None opens a local file. */
import type { ProjectEngine } from '../../engine/project-engine.ts'
import type { Call } from '../call.ts'
import { type Input, PROJECT_COMMANDS, type Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { withReadyEngine } from '../guest/engine-access.ts'
import { guestOf } from '../guest/vm.ts'
import { withProjectLock } from '../project-lock.ts'

/** Runs `work` with a project's engine. A stopped guest is booted, without its services. */
export async function withData<Answer>(
  context: Context,
  name: string,
  call: Call,
  work: (engine: ProjectEngine) => Promise<Answer>,
): Promise<Answer> {
  const record = await context.records.get(name, call)
  if ((await guestOf(context, record, call)).state === 'stopped') {
    await withProjectLock(context, name, call, async (own) => {
      if ((await guestOf(context, record, own)).state !== 'stopped') return
      own.onProgress(`starting the guest of ${name}. To shut it down again: mycelium stop ${name}`)
      own.waitFor(`the guest of ${name} to start`)
      await context.call('vm.start', { name }, own)
    })
  }
  return await withReadyEngine(context, record, call, work)
}

export async function copy(
  context: Context,
  { name, direction, ...wanted }: Input<'project.copy'>,
  call: Call,
): Promise<Result<'project.copy'>> {
  const { signal, send, receive, waitFor } = call
  async function write(bytes: Uint8Array): Promise<void> {
    waitFor(undefined)
    await send(bytes)
  }
  async function* open(rootName: string): AsyncGenerator<Uint8Array> {
    waitFor(undefined)
    await send({ type: 'upload', rootName })
    for (let message; (message = await receive()) instanceof Uint8Array;) yield message
    waitFor(`the guest of ${name} to store the files`)
  }
  await withData(context, name, call, (engine) =>
    direction === 'out'
      ? engine.copyOut({ ...wanted, write, signal })
      : engine.copyIn({ ...wanted, open, signal }),
  )
  return {}
}

export async function files(
  context: Context,
  { name, ...place }: Input<'project.files'>,
  call: Call,
): Promise<Result<'project.files'>> {
  const { signal } = call
  return await withData(context, name, call, (engine) => engine.listFiles({ ...place, signal }))
}

export async function removeFiles(
  context: Context,
  { name, sparesShares = false, ...place }: Input<'project.remove-files'>,
  call: Call,
): Promise<Result<'project.remove-files'>> {
  const { signal } = call
  const result: { isSpared?: true } = {}
  const mayRemoveFromShare = (): boolean => {
    if (sparesShares) result.isSpared = true
    return !sparesShares
  }
  await withData(context, name, call, (engine) =>
    engine.removeFiles({ ...place, mayRemoveFromShare, signal }),
  )
  return result
}

export async function volumes(
  context: Context,
  { name }: Input<'project.volumes'>,
  call: Call,
): Promise<Result<'project.volumes'>> {
  return { volumes: await withData(context, name, call, (engine) => engine.volumes(call)) }
}

export async function removeVolume(
  context: Context,
  { name, volume }: Input<'project.remove-volume'>,
  call: Call,
): Promise<Result<'project.remove-volume'>> {
  return await withData(context, name, call, (engine) =>
    // A deploy that replaces a service leaves its volumes without a user for a moment.
    withProjectLock(context, name, call, async (own) => ({
      volume: await engine.removeVolume(volume, own),
    })),
  )
}

export async function passwords(
  context: Context,
  { name }: Input<'project.passwords'>,
  call: Call,
): Promise<Result<'project.passwords'>> {
  return { passwords: await withData(context, name, call, (engine) => engine.passwords(call)) }
}

/** Unlike the commands above, this and {@link deployLog} boot no stopped guest. */
export async function deployedFile(
  context: Context,
  { name }: Input<'project.file'>,
  call: Call,
): Promise<Result<'project.file'>> {
  const record = await context.records.get(name, call)
  return await withReadyEngine(context, record, call, (engine) => engine.deployedFiles(call))
}

export async function deployLog(
  context: Context,
  { name }: Input<'project.deploy-log'>,
  call: Call,
): Promise<Result<'project.deploy-log'>> {
  const record = await context.records.get(name, call)
  const found = await withReadyEngine(context, record, call, (engine) =>
    engine.readDocument('deploy-log', call),
  )
  return PROJECT_COMMANDS['project.deploy-log'].output.safeParse(found).data ?? { lines: [] }
}
