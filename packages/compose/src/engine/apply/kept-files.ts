/**
 * Keeps the files that a deploy replaces or removes, for a revert. Each is a hard link that is made
 * just before the file leaves the project directory, so nothing is copied. A link is named after
 * path and content, so that two paths never get the same inode.
 */
import { Readable } from 'node:stream'
import { type FileMerge, type GuestFiles, type Mark, markOf } from '../../core/apply/file-merge.ts'
import type { OpenContent, ProjectFile } from '../../core/model/project-source.ts'
import { digest } from '../api/digest.ts'
import { batches, stageFiles, word } from './guest-files.ts'
import type { Job } from '../api/job.ts'

/** Only root can enter it, since the links have the modes of the project's files. */
const KEPT_FOLDER = '/srv/mycelium-kept'

const keptPath = (path: string, mark: Mark): string => `${KEPT_FOLDER}/${digest([path, mark])}`
const keptPathOf = (file: ProjectFile): string => keptPath(file.path, markOf(file))
const isRegular = ({ kind }: ProjectFile): boolean => kind === 'file'

/** Stands for the contents of a kept version, whose files all have the size 0. */
export const openNothing: OpenContent = () => Readable.from([])

/** Keeps the files that a merge is about to replace or remove. */
export async function keepFiles(job: Job, merge: FileMerge, { marks }: GuestFiles): Promise<void> {
  const paths = [...merge.remove, ...merge.put.map(({ path }) => path)].filter((path) =>
    marks.get(path)?.startsWith('file '),
  )
  if (paths.length === 0) return
  await job.run('mkdir', '-p', KEPT_FOLDER)
  for (const batch of batches(paths)) {
    const pairs = batch.flatMap((path) => [word(path), keptPath(path, marks.get(path)!)])
    await job.run('link_pairs', ...pairs)
  }
  await job.run('flush')
}

/** Returns the files that are not kept, because a service had removed them before the deploy. */
export async function findUnkept(job: Job, files: readonly ProjectFile[]): Promise<ProjectFile[]> {
  const kept = new Set(await job.list(KEPT_FOLDER))
  return files.filter((file) => isRegular(file) && !kept.has(keptPathOf(file)))
}

/** Like `stageFiles`, with the kept contents. */
export async function stageKeptFiles(job: Job, files: readonly ProjectFile[]): Promise<string> {
  const stage = await stageFiles(job, files, openNothing)
  const staged = ({ path }: ProjectFile): string => `${stage}/${path}`
  for (const [mode, alike] of Map.groupBy(files.filter(isRegular), (file) => file.mode)) {
    for (const batch of batches(alike)) {
      await job.run('link_pairs', ...batch.flatMap((file) => [keptPathOf(file), staged(file)]))
      await job.run('chmod', mode.toString(8), ...batch.map(staged))
    }
  }
  return stage
}

/** Removes the kept files, except for those of a version that the project directory lacks. */
export async function pruneKeptFiles(
  job: Job,
  { wanted, present }: Record<'wanted' | 'present', readonly ProjectFile[]>,
): Promise<void> {
  const kept = await job.list(KEPT_FOLDER)
  if (kept.length === 0) return
  const needed = new Set(wanted.map(keptPathOf))
  for (const file of present) needed.delete(keptPathOf(file))
  for (const batch of batches(kept.filter((path) => !needed.has(path))))
    await job.run('rm', '-f', ...batch)
}
