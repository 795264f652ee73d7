/** Creates the guest's directories that stand for host paths, and imports files into them. */
import {
  occupiedError,
  type SettledDirectories,
  settleHostDirectories,
} from '../core/host-directories.ts'
import { isWithin } from '../core/file-merge.ts'
import type { HostDirectory, OpenContent, ProjectSource } from '../core/project-source.ts'
import { unescaped } from '../core/read/variables.ts'
import { listServices } from './containers.ts'
import type { EngineApi } from './engine-api.ts'
import { stageFiles } from './guest-files.ts'
import { type Job, withJob } from './job.ts'
import type { Notes } from './notes.ts'

/** Creates each path that is missing. It takes a path, a kind, a mode and an owner for each. */
const CREATE = `set -e; umask 022
while [ $# -gt 0 ]; do
  if [ ! -e "$1" ] && [ ! -L "$1" ]; then
    mkdir -p "\${1%/*}"
    if [ "$2" = file ]; then : > "$1"; else mkdir "$1"; fi
    chown "$4" "$1"; chmod "$3" "$1"
  fi
  shift 4
done`
/** Prints a line if there is a file with content, or a link, at a path or below it. */
const FIND_DATA = '[ ! -e "$1" ] || find "$1" ! -type d -size +0c -print -quit'
/** Moves the second path to the first, which has no data. */
const REPLACE = 'umask 022; mkdir -p "${1%/*}" && rm -rf "$1" && mv "$2" "$1"'

export function settleIn(source: ProjectSource, notes: Notes): SettledDirectories {
  return settleHostDirectories(source.hostDirectories ?? [], notes.hostDirectories ?? [])
}

/** Predicts {@link prepareHostDirectories}, and rejects where it would. */
export async function previewHostDirectories(
  api: EngineApi,
  source: ProjectSource,
  notes: Notes,
): Promise<SettledDirectories> {
  const settled = settleIn(source, notes)
  if (settled.toImport.length > 0) {
    await withJob(api, 'reads', async (job) => {
      for (const directory of settled.toImport) await needsFiles(job, directory, notes)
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
  const settled = settleIn(source, notes)
  let records = notes.hostDirectories ?? []
  for (const directory of settled.toImport) {
    const { path, guestPath, imported = [] } = directory
    if (!(await needsFiles(job, directory, notes))) continue
    onProgress(`importing ${path}`)
    const stage = await stageFiles(job, imported, open)
    await stopUsersOf(job.api, source, guestPath)
    // Check again, because the upload can take long, and services kept running meanwhile.
    if (!(await needsFiles(job, directory, notes))) throw occupiedError(directory)
    const others = records.filter((one) => one.guestPath !== guestPath)
    records = [...others, { path, guestPath, origin: 'importing', isMounted: true }]
    await job.save({ notes: JSON.stringify({ ...notes, hostDirectories: records }) })
    await job.run('sh', '-c', REPLACE, 'sh', guestPath, `${stage}/${imported[0]?.path}`)
  }
  const wanted = (source.hostDirectories ?? []).flatMap(({ guestPath, kind, mode, uid, gid }) => [
    ...[guestPath, kind, mode.toString(8), `${uid}:${gid}`],
  ])
  if (wanted.length > 0) await job.run('sh', '-c', CREATE, 'sh', ...wanted)
  return settled
}

/**
 * Returns false if an interrupted import has already put the files in place.
 * @throws {ProjectRefusedError} if the directory has other data
 */
async function needsFiles(job: Job, directory: HostDirectory, notes: Notes): Promise<boolean> {
  const { guestPath } = directory
  if ((await job.run('sh', '-c', FIND_DATA, 'sh', guestPath)).length === 0) return true
  const record = notes.hostDirectories?.find((one) => one.guestPath === guestPath)
  if (record?.origin === 'importing') return false
  throw occupiedError(directory)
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
