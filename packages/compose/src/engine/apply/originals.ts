/** Keeps the texts of the deployed version as plain files, which a backup of the disk shows. */
import { dirname } from 'node:path/posix'
import { OWN_FOLDER } from '../../core/apply/guest-scripts.ts'
import type { OriginalFile, ProjectSource } from '../../core/model/project-source.ts'
import type { Job } from '../api/job.ts'

const FOLDER = `${OWN_FOLDER}/originals`

export interface DeployedFiles {
  readonly files: OriginalFile[]
  /** The other entries of the project directory that were uploaded. */
  readonly uploaded: string[]
}

export function deployedFilesOf(source: ProjectSource | undefined): DeployedFiles {
  const { originals = [], files = [] } = source ?? {}
  const others = files.filter(
    ({ path }) => path !== '.' && !originals.some((one) => one.path === path),
  )
  const uploaded = new Set(others.map(({ path }) => path.replace(/\/.*/s, '')))
  return { files: [...originals], uploaded: [...uploaded] }
}

/** Replaces the files. They are durable with the next commit. */
export async function writeOriginals(job: Job, { originals = [] }: ProjectSource): Promise<void> {
  const folders = originals.map(({ path }) => dirname(`${FOLDER}/${path}`))
  await job.run('rm', '-rf', FOLDER)
  if (folders.length > 0) await job.run('mkdir', '-p', ...new Set(folders))
  for (const { path, text } of originals)
    await job.write(`${FOLDER}/${path}`, text.replace(/\n$/, ''))
}
