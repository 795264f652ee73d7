/** Describes the files to upload with a project. Symlinks are not followed. */
import { lstat, readlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import type { Clock } from '@mycelium/interface'
import { advise } from '@mycelium/interface/errors'
import { OUTSIDE_TARGET } from '../core/git/links.ts'
import type { ProjectFile } from '../core/model/project-source.ts'
import type { NamedPath } from '../core/model/move-paths.ts'
import type { WaitNotice } from '../wait-notice.ts'
import type { Contents } from './contents.ts'
import { FILES_MAX, listFiles } from './list-files.ts'
import { pathInside, reasonOf } from './project-folder.ts'
import type { Stage } from './stage.ts'

/** The number of files that are read at once. It is twice the size of Node's thread pool. */
const READERS = 8
const PROGRESS_INTERVAL_MS = 5_000

export interface Collection {
  readonly stage: Stage
  /** The directory that paths are relative to. @default the project's */
  readonly folder?: string
  readonly contents: Contents
  readonly notice: WaitNotice
  readonly clock: Clock
}

/** Lists and hashes the files. Nothing is hashed for a project that is refused already. */
export async function collectFiles(
  collection: Collection,
  named: readonly NamedPath[],
): Promise<ProjectFile[]> {
  const { stage, contents, notice, clock } = collection
  notice.waitFor('the files of the project to be read')
  const listed = await listFiles(stage, named, FILES_MAX, collection.folder)
  if (stage.isRefused) return []
  const files: ProjectFile[] = []
  const failed = new Set<NamedPath>()
  const queue = listed.entries()
  const read = async (): Promise<void> => {
    for (const [path, root] of queue) {
      if (stage.signal?.aborted) return
      if (failed.has(root)) continue
      try {
        const file = await describeFile(collection, path, root)
        if (file) files.push(file)
      } catch (error) {
        if (!failed.has(root)) root.remarks.refuse(`${path} cannot be uploaded: ${reasonOf(error)}`)
        failed.add(root)
      }
    }
  }
  const reportLater = (): (() => void) =>
    clock.schedule(clock.now() + PROGRESS_INTERVAL_MS, () => {
      const size = `${Math.floor(contents.hashedBytes() / 1e6)} MB`
      cancel = reportLater()
      notice.say(`reading the files: ${files.length} of ${listed.size} done, ${size} so far`)
    })
  let cancel = reportLater()
  await Promise.all(Array.from({ length: READERS }, read))
  cancel()
  stage.signal?.throwIfAborted()
  const keyOf = ({ path }: ProjectFile): string => (path === '.' ? '' : path)
  return files.sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1))
}

async function describeFile(
  { stage, folder = stage.folder, contents }: Collection,
  path: string,
  { remarks }: NamedPath,
): Promise<ProjectFile | undefined> {
  const whole = join(folder, path)
  const found = await lstat(whole)
  // A repository knows no owners.
  const { uid, gid } = stage.checkout ? { uid: 0, gid: 0 } : found
  const common = { path, mode: found.mode & 0o7777, uid, gid }
  if (found.isDirectory()) return { ...common, kind: 'folder' }
  if (found.isFile()) return { ...common, kind: 'file', ...(await contents.add(whole)) }
  if (!found.isSymbolicLink()) {
    remarks.warn(`${path} is a socket, pipe or device, and is not uploaded`)
    return undefined
  }
  const target = await readlink(whole)
  if (stage.checkout && target === OUTSIDE_TARGET)
    remarks.refuse(advise(`the link ${path} leads out of the repository`, 'remove it'))
  else if (folder === stage.folder && !pathInside(folder, resolve(dirname(whole), target))) {
    remarks.warn(
      `the link ${path} points outside the project directory: its target is not uploaded`,
    )
  }
  return { ...common, kind: 'link', target }
}
