/** A project that is only text. Its directory is imaginary, so no path is looked up on a disk. */
import { advise, type Advised } from '@mycelium/interface/errors'
import type { ProjectFile } from '../core/model/project-source.ts'
import { isFileName } from '../core/read/host-paths.ts'
import { emptyFolderNote, type NamedPath } from '../core/model/move-paths.ts'
import type { Contents } from './contents.ts'
import type { ReadProjectInit } from './read-init.ts'

/** The values of `PWD` and `HOME`. They are the same on every node, so the model is too. */
export const PASTED_FOLDER = '/pasted/compose/project'
export const PASTED_HOME = '/pasted/home'

export interface Pasted {
  /** The text of `.env`, which is the only file in the directory. */
  readonly env: string | undefined
  /** The command that runs Compose, confined. */
  readonly command: readonly string[]
}

export interface Checkout extends Pick<Pasted, 'command'> {
  /** Its directory. A link that would lead out of it must point to `OUTSIDE_TARGET`. */
  readonly root: string
}

export interface StageInit extends ReadProjectInit {
  readonly pasted?: Pasted
  readonly checkout?: Checkout
}

/** Explains that a pasted project refers to a file. */
export function notPastedMessage(what: string): Advised {
  return advise(
    `${what} is needed, but only the Compose file and its .env were sent`,
    "run mycelium deploy in the project's directory, on Linux",
  )
}

export function hostPathNote({ path }: { readonly path: string }, kind: 'file' | 'folder'): string {
  const own = kind === 'file' ? 'file' : 'directory'
  return `${path} is taken from no machine: the guest keeps its own ${own}, which starts empty`
}

/** Returns the files to upload, and refuses the paths that cannot start as empty directories. */
export function collectPasted(
  { env }: Pasted,
  named: readonly NamedPath[],
  contents: Contents,
): ProjectFile[] {
  const owner = { uid: 0, gid: 0 }
  return named.flatMap(({ path, isOptional, remarks }): ProjectFile[] => {
    if (path === '.env' && env !== undefined)
      return [{ ...owner, path, kind: 'file', mode: 0o644, ...contents.addText(env) }]
    if (path === '.') remarks.warn(emptyFolderNote('the project directory'))
    else if (isOptional && !isFileName(path)) remarks.warn(emptyFolderNote(path))
    else remarks.refuse(notPastedMessage(path))
    return path === '.' ? [{ ...owner, path, kind: 'folder', mode: 0o755 }] : []
  })
}
