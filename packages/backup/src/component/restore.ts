/** Chooses a backup, and creates a project, a VM or a volume from it. */
import { codeOf, UsageError } from '@mycelium/component'
import type { DiskContent } from '@mycelium/vms'
import { renderMoment } from '../core/moment.ts'
import { withoutFuture } from './schedule.ts'
import type { BackupInfo } from '../types.ts'
import type { Input, Result } from './commands.ts'
import { IMAGE_KEY_PREFIX, NETWORK_KEY } from './constants.ts'
import type { Context, Job } from './context.ts'
import { create } from './create.ts'
import { chooseKey, idOf, keyOf, nameOf, parseManifest } from './manifest.ts'
import { reportProgress } from './progress.ts'
import { restoreImages } from './run/images.ts'
import { listSubjects } from './subjects.ts'
import type { RepositoryWorker } from './worker/client.ts'

export interface Source {
  readonly context: Context
  readonly worker: RepositoryWorker
}

/** Returns true for the backup of a project, a VM or a volume. */
export const isOfSubject = ({ name }: BackupInfo): boolean =>
  name !== NETWORK_KEY && !name.startsWith(IMAGE_KEY_PREFIX)

/** @throws {UsageError} the repository has no backup of that name */
export function backupsNamed(all: readonly BackupInfo[], name: string): BackupInfo[] {
  const keys = [...new Set(all.filter(isOfSubject).map((one) => one.name))]
  const key = chooseKey(keys, name)
  if (key !== undefined) return all.filter((one) => one.name === key)
  const known = keys.length === 0 ? '' : `; there are backups of ${keys.slice(0, 20).join(', ')}`
  throw new UsageError(`there is no backup of ${name}${known}`)
}

/** Returns the newest backup that matches. Rejects with `ERR_NODE_USAGE` if there is none. */
export async function chooseBackup(
  { context, worker }: Source,
  { name, id = '', until }: Input<'backup.read'>,
): Promise<BackupInfo> {
  const named = backupsNamed((await worker.ask('list', {})).backups, name)
  const eligible =
    id === '' && until === undefined ? withoutFuture(named, context.clock.unixMs()) : named
  const found = eligible.findLast((one) => one.id.startsWith(id) && one.time <= (until ?? Infinity))
  if (found) return found
  const what = id === '' ? 'from that time or before' : `with the id ${id}`
  throw new UsageError(`${name} has no backup ${what}: see mycelium backup list ${name}`)
}

/** Returns true if the target has broken a restore off, which the next attempt then resumes. */
export const isInterruption = (error: unknown): boolean => codeOf(error) === 'ERR_BACKUP_TARGET'

export function contentOf(
  { context, worker }: Source,
  { id, name, sizeBytes }: Pick<BackupInfo, 'id' | 'name'> & { readonly sizeBytes: number },
  { resumption, ...job }: Job & Pick<DiskContent, 'resumption'>,
): DiskContent {
  const resume = resumption !== undefined
  return {
    sizeBytes,
    resumption,
    fill: async (disk) => {
      const onProgress = reportProgress(context, job, `restoring ${name}`)
      await worker.transfer(
        'restore',
        { id, sizeBytes: disk.sizeBytes, resume },
        { disk, onProgress },
      )
    },
  }
}

/** Restores a backup. It is a copy if it gets another name, or comes from another network. */
export async function restoreBackup(
  source: Source,
  backup: Pick<BackupInfo, 'id' | 'name'>,
  {
    as,
    isForeign,
    ...job
  }: Job & { readonly as?: string | undefined; readonly isForeign: boolean },
): Promise<Result<'snapshot.clone'>> {
  const { sizeBytes, manifest } = await source.worker.ask('describe', backup)
  const subject = parseManifest('subject', manifest)
  if (subject.kind !== 'volume')
    await restoreImages(source, subject.vm, { ...job, isVerified: false })
  const name = as ?? nameOf(subject)
  const role = name === nameOf(subject) && !isForeign ? 'original' : 'copy'
  // Any other failure, such as damage or a lack of room, would meet the next attempt too.
  const isExpectedAfter = (error: unknown): boolean =>
    job.signal.aborted || source.worker.hasEnded || isInterruption(error)
  const resumption = { id: `${role} ${backup.id}`, isExpectedAfter }
  const content = contentOf(source, { ...backup, sizeBytes }, { ...job, resumption })
  const created = await create(source.context, { subject, name, role, content }, job)
  if (role === 'copy') return created
  const { backups } = await source.worker.ask('list', {})
  const restored = backups.find(({ id }) => id === backup.id)
  if (restored === undefined) return created
  const loss = `It lacks all that was written since ${renderMoment(restored.time)}.`
  const message = `${name} was restored from a backup. ${loss}`
  source.context.history?.record({ type: 'backup.restored', subject: name, message })
  if (restored === backups.findLast((one) => one.name === backup.name))
    await continueBackups(source.context, restored, job)
  return created
}

/** Counts the newest backup of a name as a backup of what was restored from it under that name. */
async function continueBackups(
  context: Context,
  { id, name: key, time }: BackupInfo,
  job: Job,
): Promise<void> {
  const { store, clock } = context
  const subject = (await listSubjects(context, job)).find((one) => keyOf(one) === key)
  if (subject === undefined) return
  const saved = { id, time, sentBytes: 0 }
  const fields = { subjectId: idOf(subject), since: Math.floor(clock.unixMs()), saved }
  await store.changeItem(await store.target(job), key, { ...fields, saveFailure: undefined }, job)
}
