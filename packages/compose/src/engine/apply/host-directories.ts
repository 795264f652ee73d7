/** Creates the guest's directories that stand for host paths, and imports files into them. */
import {
  concludeImports,
  type HostRecord,
  occupiedError,
  type SettledDirectories,
  settleHostDirectories,
} from '../../core/apply/host-directories.ts'
import { isWithin } from '../../core/apply/file-merge.ts'
import type { HostDirectory, OpenContent, ProjectSource } from '../../core/model/project-source.ts'
import { unescaped } from '../../core/model/variables.ts'
import { listServices } from '../resources/containers.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { stageFiles } from './guest-files.ts'
import { type Job, withJob } from '../api/job.ts'
import type { Notes } from '../api/notes.ts'

export async function settleIn(
  api: EngineApi,
  source: ProjectSource,
  { hostDirectories: stored = [] }: Notes,
): Promise<SettledDirectories> {
  const records = stored.some(isImporting)
    ? await withJob(api, 'reads', (job) => conclude(job, stored))
    : stored
  return settleHostDirectories(source.hostDirectories ?? [], records)
}

const isImporting = ({ origin }: HostRecord): boolean => origin === 'importing'

async function conclude(job: Job, records: readonly HostRecord[]): Promise<HostRecord[]> {
  const staged = records.flatMap((one) => one.staged ?? [])
  const kinds = await job.run('kinds', ...staged)
  return concludeImports(
    records,
    staged.filter((_, index) => kinds[index] !== 'none'),
  )
}

/** Predicts {@link prepareHostDirectories}, and rejects where it would. */
export async function previewHostDirectories(
  api: EngineApi,
  source: ProjectSource,
  notes: Notes,
): Promise<SettledDirectories> {
  const settled = await settleIn(api, source, notes)
  if (settled.toImport.length > 0) {
    await withJob(api, 'reads', async (job) => {
      for (const directory of settled.toImport) await checkEmpty(job, directory)
    })
  }
  return settled
}

/** Imports and creates the directories. The caller must store the returned records. */
export async function prepareHostDirectories(
  job: Job,
  applying: {
    readonly source: ProjectSource
    readonly open: OpenContent
    readonly onProgress: (line: string) => void
  },
  notes: Notes,
): Promise<SettledDirectories> {
  const { source, open, onProgress } = applying
  let records = notes.hostDirectories ?? []
  const save = async (hostDirectories: readonly HostRecord[]): Promise<void> => {
    await job.save({ notes: JSON.stringify({ ...notes, hostDirectories }) })
    records = hostDirectories
  }
  // The next upload removes the staged files, which alone show that they have not moved.
  if (records.some(isImporting)) await save(await conclude(job, records))
  const settled = settleHostDirectories(source.hostDirectories ?? [], records)
  for (const directory of settled.toImport) {
    const { path, guestPath, imported = [] } = directory
    await checkEmpty(job, directory)
    onProgress(`importing ${path}`)
    const staged = `${await stageFiles(job, imported, open)}/${imported[0]?.path}`
    await stopUsersOf(job.api, source, guestPath)
    // Check again, because the upload can take long, and services kept running meanwhile.
    await checkEmpty(job, directory)
    await save([...records, { path, guestPath, origin: 'importing', isMounted: true, staged }])
    await job.run('replace_empty', guestPath, staged)
  }
  const wanted = (source.hostDirectories ?? []).flatMap(({ guestPath, kind, mode, uid, gid }) => [
    ...[guestPath, kind, mode.toString(8), `${uid}:${gid}`],
  ])
  if (wanted.length > 0) await job.run('create_missing', ...wanted)
  return settled
}

/** @throws {ProjectRefusedError} if the directory has data */
async function checkEmpty(job: Job, directory: HostDirectory): Promise<void> {
  const found = await job.run('find_data', directory.guestPath)
  if (found.length > 0) throw occupiedError(directory)
}

/** Stops the containers that would keep seeing the empty directory. The apply starts them. */
async function stopUsersOf(api: EngineApi, { model }: ProjectSource, path: string): Promise<void> {
  for (const { name, containerId, state } of await listServices(api)) {
    const isUser = model.services[name]?.volumes?.some(({ source = '' }) => {
      const bound = unescaped(model.volumes?.[source]?.driver_opts?.['device'] ?? source)
      return isWithin(bound, path)
    })
    if (isUser && state !== 'exited' && state !== 'created')
      await api.call(`POST /containers/${containerId}/stop`)
  }
}
