/** Handles the commands that only read a repository, and so need no lock. */
import {
  ConflictError,
  type Conversation,
  ForbiddenError,
  serveCalls,
  UsageError,
} from '@mycelium/component'
import { diskRequest } from '@mycelium/storage/component'
import { renderMoment } from '../../core/moment.ts'
import { addressOf } from '../address.ts'
import type { Input, Result } from '../commands.ts'
import { VOLUME_KEY_PREFIX } from '../constants.ts'
import type { Context, Job } from '../context.ts'
import { recordDamage } from '../damage.ts'
import { idOf, keyOf, parseManifest, type Subject } from '../manifest.ts'
import { pipeOver } from '../pipes.ts'
import {
  backupsNamed,
  chooseBackup,
  isInterruption,
  isOfSubject,
  restoreBackup,
} from '../restore.ts'
import { openOwnRepository } from '../run/run.ts'
import { findSubject, listSubjects } from '../subjects.ts'
import { RepositoryWorker } from '../worker/client.ts'

export async function listBackups(
  context: Context,
  { name, from }: Input<'backup.list'>,
  job: Job,
): Promise<Result<'backup.list'>> {
  await using worker = await open(context, from, job)
  const { backups, damaged } = await worker.ask('list', {})
  return {
    backups: name === undefined ? backups.filter(isOfSubject) : backupsNamed(backups, name),
    damaged: [...damaged],
  }
}

export async function restore(
  context: Context,
  input: Input<'backup.restore'>,
  job: Job,
): Promise<Result<'backup.restore'>> {
  await using worker = await open(context, input.from, job)
  const backup = await chooseBackup({ context, worker }, input)
  const as = input.as?.replace(VOLUME_KEY_PREFIX, '')
  const key = as === undefined ? backup.name : backup.name.replace(/[^.]+$/, as)
  if ((await listSubjects(context, job)).some((one) => keyOf(one) === key)) {
    throw new ConflictError(`${as ?? input.name} exists, and a restore overwrites nothing`, {
      remedy:
        'choose a new name with --as, which loses nothing, or remove it first, which ' +
        `drops all that was written since ${renderMoment(backup.time)}`,
    })
  }
  const isForeign = input.from !== undefined
  try {
    const created = await restoreBackup({ context, worker }, backup, { ...job, as, isForeign })
    return { ...created, backup }
  } catch (error) {
    if (isInterruption(error)) job.onProgress('the same command continues this restore')
    if (!isForeign) await recordDamage(context, error, job)
    throw error
  }
}

/**
 * Serves the disk of a backup, until the caller sends a message that is not a request. A remote
 * caller gets only the backups that the network has made of the project for which it was admitted.
 */
export async function readDisk(
  context: Context,
  input: Input<'backup.read'>,
  { conversation, ...job }: Job & { readonly conversation: Conversation },
): Promise<Result<'backup.read'>> {
  const project = job.actor && (await admittedProject(context, input, job))
  // The errors of a repository name its address and the backups of other namespaces.
  const refusal = (): Error =>
    new UsageError(`no such backup of this ${input.name} can be read`, {
      remedy: 'try it on a node',
    })
  const refuse = (error: unknown): never => {
    job.signal.throwIfAborted()
    throw project ? refusal() : error
  }
  await using worker = await open(context, input.from, job).catch(refuse)
  const backup = await chooseBackup({ context, worker }, input).catch(refuse)
  const { sizeBytes, manifest } = await worker.ask('describe', backup).catch(refuse)
  const subject = parseManifest('subject', manifest)
  // An earlier project of this name may have been somebody else's.
  if (project && (subject.kind !== 'project' || idOf(subject) !== idOf(project))) throw refusal()
  await conversation.send({ type: 'opened', backup, sizeBytes, kind: subject.kind })
  await serveCalls(
    pipeOver(conversation, () => {}),
    ({ value }) => worker.read(backup.id, diskRequest.parse(value)).catch(refuse),
  )
  return {}
}

async function admittedProject(
  context: Context,
  { name, from }: Input<'backup.read'>,
  job: Job,
): Promise<Subject> {
  if (from) throw new ForbiddenError('--from works only on the local socket: run it on a node')
  const subject = await findSubject(context, name, job)
  if (subject.kind !== 'project') throw new UsageError(`${name} is no project`)
  return subject
}

async function open(
  context: Context,
  from: Input<'backup.list'>['from'],
  job: Job,
): Promise<RepositoryWorker> {
  if (!from) return await openOwnRepository(context, await context.store.target(job), job)
  const opened = { ...from, url: addressOf(from.url).url }
  return await RepositoryWorker.open(context, opened, job.signal)
}
