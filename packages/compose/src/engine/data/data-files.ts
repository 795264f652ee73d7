/** Lists and removes files in volumes and bind mounts. It needs no program of the service. */
import { basename } from 'node:path/posix'
import { quoteForeign } from '@mycelium/interface/errors'
import {
  type DataPath,
  describePath,
  namesDirectory,
  sourceNameOf,
} from '../../core/data/copy-plan.ts'
import { isWithin } from '../../core/apply/file-merge.ts'
import { DataRefusedError, EngineRefusedError } from '../../errors.ts'
import { type FoundPath, isMounted, noSuchPath, withPath } from './data-access.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { failing } from '../resources/images.ts'
import type { Job } from '../api/job.ts'

export interface FileEntry {
  readonly name: string
  /** The type and the permissions, as `ls -l` prints them. */
  readonly mode: string
  readonly uid: number
  readonly gid: number
  /** The size of the entry itself. That of a directory does not include its files. */
  readonly bytes: number
  /** The modification time, in seconds since 1970. */
  readonly mtime: number
}

export interface FileListing {
  /** The entries, sorted by name. */
  readonly entries: FileEntry[]
  /** The number of further entries, beyond the limit of 10,000. */
  readonly omitted: number
}

/** The maximum number of listed entries, which are sent as one message. */
const ENTRIES_MAX = 10_000
const STAT = ['stat', '-c', '%A %u %g %s %Y %n']
/** Matches a line of {@link STAT}. No name has a slash, so no line of a name can match. */
const STAT_LINE = /^(\S{10}) (\d+) (\d+) (\d+) (-?\d+) (\/.*)$/s

const forEachIn = (directory: string, ...command: readonly string[]): string[] => [
  ...['find', directory, '-mindepth', '1', '-maxdepth', '1'],
  ...['-exec', ...command, '{}', '+'],
]

export async function listFiles(api: EngineApi, place: DataPath): Promise<FileListing> {
  const entries: FileEntry[] = []
  let omitted = 0
  const take = (line: string): void => {
    const [, mode = '', uid, gid, bytes, mtime, path] = STAT_LINE.exec(line) ?? []
    if (path === undefined) {
      const last = omitted === 0 ? entries.pop() : undefined
      if (last) entries.push({ ...last, name: `${last.name}\n${line}` })
    } else if (entries.length === ENTRIES_MAX) omitted++
    else {
      const numbers = { uid: Number(uid), gid: Number(gid), bytes: Number(bytes) }
      entries.push({ name: basename(path), mode, ...numbers, mtime: Number(mtime) })
    }
  }
  await withPath(api, { ...place, isFollowed: namesDirectory(place.path) }, async (found) => {
    checkMounted(found, place)
    const words =
      found.kind === 'directory' ? forEachIn(found.path, ...STAT) : [...STAT, found.path]
    // A running service may remove a file while it is listed, which is no failure.
    const quietly = ['sh', '-c', '"$@" 2> /dev/null', 'sh', ...words]
    const { isDone } = await found.withHelper(({ shell }) => shell.attempt(quietly, take))
    if (!isDone && entries.length === 0) throw new EngineRefusedError('it has just changed')
  }).catch(failing(`${describePath(place)} cannot be listed`))
  return { entries: entries.sort((a, b) => (a.name < b.name ? -1 : 1)), omitted }
}

export interface RemoveRequest extends DataPath {
  readonly isRecursive: boolean
  /** Is called before a directory on a share is removed. If it returns false, nothing is. */
  readonly mayRemoveFromShare?: () => boolean
}

export async function removeFiles(api: EngineApi, place: RemoveRequest): Promise<void> {
  if (place.path.split('/').includes('..'))
    throw new DataRefusedError(`${place.path} contains ".."`, {
      remedy: 'write the path without it',
    })
  const isContents = sourceNameOf(place.path) === '.'
  await withPath(api, { ...place, isFollowed: isContents }, async (found) => {
    const { path, kind, mounts } = found
    checkMounted(found, place)
    if (kind === 'directory' && !place.isRecursive)
      throw new DataRefusedError(`${describePath(place)} is a directory`, {
        remedy: 'give --recursive',
      })
    const share = found.shares.find((one) => isWithin(one, path))
    if (share !== undefined) {
      throw new DataRefusedError(
        `${describePath(place)} ${share === path ? 'is' : `contains ${share},`} the mount of a ` +
          'share, whose files would be deleted from the NAS',
        { remedy: 'name the files or ' + 'directories that you mean, or delete them on the NAS' },
      )
    }
    const inner = mounts.find((mount) => mount.startsWith(`${path}/`))
    if (inner !== undefined) {
      throw new DataRefusedError(
        `${describePath(place)} contains the mount ${inner}, whose files would be removed too`,
        { remedy: 'name the files beside it, or name the volume as PROJECT/volume/NAME:PATH' },
      )
    }
    const isOnShare = found.shares.some((one) => isWithin(path, one))
    if (kind === 'directory' && isOnShare && place.mayRemoveFromShare?.() === false) return
    const isEmptied = kind === 'directory' && (isContents || mounts.includes(path))
    await found.withHelper(async ({ shell }) => {
      await run(shell, isEmptied ? forEachIn(path, 'rm', '-rf') : ['rm', '-rf', path])
      await run(shell, ['sync'])
    })
  }).catch(failing(`${describePath(place)} cannot be removed`))
}

function checkMounted(found: FoundPath, place: DataPath): void {
  if (found.kind === undefined) throw noSuchPath(place)
  if (isMounted(found, found.path)) return
  const remedy = found.mounts.length > 0 ? `name a path in ${found.mounts.join(', ')}, or ` : ''
  throw new DataRefusedError(`${describePath(place)} is not in a volume or a bind mount`, {
    remedy: `${remedy}use exec`,
  })
}

async function run(shell: Job, words: readonly string[]): Promise<void> {
  const { isDone, lines } = await shell.attempt(words)
  if (!isDone) throw new EngineRefusedError(quoteForeign(lines.at(-1) ?? `${words[0]} failed`))
}
