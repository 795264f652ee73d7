/** Inspects the project's files in the guest, and applies a merge to them. */
import { randomUUID } from 'node:crypto'
import { dirname } from 'node:path/posix'
import { TAR_END_BYTES, tarPadding } from '@mycelium/interface/tar'
import {
  editedFiles,
  type FileMerge,
  type FileSides,
  type GuestFiles,
  type Mark,
  pathsToSurvey,
} from '../../core/apply/file-merge.ts'
import { OWN_FOLDER } from '../../core/apply/guest-scripts.ts'
import { projectFileHeader } from '../../core/apply/pax.ts'
import type { OpenContent, ProjectFile } from '../../core/model/project-source.ts'
import { ComposeFailedError } from '../../errors.ts'
import { type Job, JOB_LINES_MAX } from '../api/job.ts'

const STAGES = `${OWN_FOLDER}/stages`

/** Prefixes a path so that no program mistakes it for an option. */
export const word = (path: string): string => `./${path}`

/** Splits a list into parts for which a job keeps a line of output each. */
export function* batches<T>(items: readonly T[]): Generator<T[]> {
  for (let at = 0; at < items.length; at += JOB_LINES_MAX) yield items.slice(at, at + JOB_LINES_MAX)
}

/** Reads the guest's state of all paths that a merge needs. */
export async function surveyFiles(job: Job, sides: FileSides): Promise<GuestFiles> {
  const marks = new Map<string, Mark>()
  for (const batch of batches(pathsToSurvey(sides))) {
    const kinds = await job.run('kinds', ...batch.map(word))
    const hashes = await hashFiles(
      job,
      batch.filter((_, index) => kinds[index] === 'file'),
    )
    for (const [index, path] of batch.entries()) {
      const kind = kinds[index]
      if (kind === 'file') marks.set(path, `file ${hashes.get(word(path)) ?? 'unread'}`)
      else if (kind === 'link')
        marks.set(path, `link ${(await job.run('readlink', word(path))).join('\n')}`)
      else if (kind !== 'none') marks.set(path, kind === 'folder' ? kind : 'other')
    }
  }
  const counts = new Map<string, number>()
  for (const { path, kind } of editedFiles(sides)) {
    if (kind === 'folder' || marks.get(path) !== 'folder') continue
    counts.set(path, Number((await job.run('count_files', word(path)))[0]))
  }
  return { marks, counts }
}

async function hashFiles(job: Job, paths: readonly string[]): Promise<Map<string, string>> {
  const { plain, odd = [] } = Object.groupBy(paths.map(word), (path) =>
    /[\\\n\r]/.test(path) ? 'odd' : 'plain',
  )
  const lines = plain ? (await job.attempt(['sha256sum', ...plain])).lines : []
  const hashes = new Map(lines.map((line) => [line.slice(66), line.slice(0, 64)]))
  for (const path of odd) hashes.set(path, (await job.run('hash_one', path)).join().slice(0, 64))
  return hashes
}

/** Uploads files to a staging directory, so that no service sees partial files, and returns it. */
export async function stageFiles(
  job: Job,
  files: readonly ProjectFile[],
  open: OpenContent,
): Promise<string> {
  const stage = `${STAGES}/${randomUUID()}`
  if (files.length === 0) return stage
  await job.run('rm', '-rf', STAGES)
  await job.run('mkdir', '-p', stage)
  await job.unpack(stage, pack(files, open))
  await job.run('flush')
  return stage
}

async function* pack(files: readonly ProjectFile[], open: OpenContent): AsyncGenerator<Uint8Array> {
  const mtime = Date.now() / 1000
  for (const file of files) {
    yield projectFileHeader(file, mtime)
    if (file.kind !== 'file' || file.size === 0) continue
    let size = 0
    for await (const chunk of open(file)) {
      size += chunk.length
      if (size > file.size) break
      yield chunk
    }
    if (size !== file.size)
      throw new ComposeFailedError(`${file.path} has changed while it was read: deploy again`)
    yield tarPadding(size)
  }
  yield new Uint8Array(TAR_END_BYTES)
}

/** Applies a merge: removes files, moves the staged ones into place, and changes modes. */
export async function placeFiles(
  job: Job,
  merge: FileMerge,
  { stage, guest }: { stage: string; guest: GuestFiles },
): Promise<void> {
  for (const batch of batches(merge.remove)) await job.run('rm', '-f', ...batch.map(word))
  for (const batch of batches(merge.removeFolders)) await job.attempt(['rmdir', ...batch.map(word)])
  // A new directory is moved together with its contents.
  const paths = new Set(merge.put.map(({ path }) => path))
  const outermost = merge.put.filter(({ path }) => !paths.has(dirname(path)))
  for (const { path, kind } of outermost) {
    const there = guest.marks.get(path)
    if (there === 'folder') await job.run('remove_empty', word(path))
    else if (there && (kind === 'folder' || there.startsWith('link')))
      await job.run('rm', '-f', word(path))
  }
  for (const [folder, files] of Map.groupBy(outermost, ({ path }) => dirname(path))) {
    for (const batch of batches(files.map(({ path }) => `${stage}/${path}`))) {
      await job.run('mv', '-f', ...batch, `${word(folder)}/`)
    }
  }
  for (const { path, from, to } of merge.modes) {
    await job.run('change_mode', word(path), from.toString(8), to.toString(8))
  }
  await job.run('rm', '-rf', STAGES)
}

/** Sets the owner and mode of the project directory, which always exists, on the first upload. */
export async function adoptFolder(job: Job, { here, taken }: FileSides): Promise<void> {
  const folder = here.find(({ path }) => path === '.')
  if (!folder || taken.some(({ path }) => path === '.')) return
  await job.run('chown', `${folder.uid}:${folder.gid}`, '.')
  await job.run('chmod', folder.mode.toString(8), '.')
}
