/** The path syntax of `cp`, and the rules of `docker cp` for where a copy ends up. */
import { DataRefusedError } from '../../errors.ts'
import { PATH_FORMS } from './path-forms.ts'

/** A path in a service's container or in a volume. It is relative to the root of either. */
export interface DataPath {
  readonly kind: 'service' | 'volume'
  /** The name of the service or the volume. */
  readonly owner: string
  readonly path: string
}

/** What is copied. */
export interface CopySource {
  /** An `archive` is unpacked as it is. Everything else that is no directory is a `file`. */
  readonly kind: 'file' | 'directory' | 'archive'
  /** The last segment of its path, or `.` for the contents of a directory. */
  readonly name: string
}

export interface CopyDestination {
  /** The path as the user gave it. */
  readonly path: string
  /** Undefined if nothing is there. */
  readonly kind: 'file' | 'directory' | undefined
}

/**
 * Parses an argument that names a path in a project. Returns undefined for a local path, which has
 * no colon or begins with `/` or `.`.
 */
export function parseDataPath(text: string): (DataPath & { readonly project: string }) | undefined {
  if (!text.includes(':') || /^[./]/.test(text)) return undefined
  const [, project, volume, owner, path = ''] =
    /^([^/:]+)\/(volume\/)?([^/:]+):(.*)$/s.exec(text) ?? []
  if (project === undefined || owner === undefined) {
    throw new DataRefusedError(`${text} is not of the form ${PATH_FORMS}`, {
      remedy: `for a local path, write ./${text}`,
    })
  }
  return { project, kind: volume ? 'volume' : 'service', owner, path: path || '/' }
}

/** Describes a path for a message. */
export function describePath({ kind, owner, path }: DataPath): string {
  return `${path} in the ${kind} ${owner}`
}

/** True if the path's spelling says that it is a directory. */
export function namesDirectory(path: string): boolean {
  return /(?:\/|(?:^|\/)\.\.?)$/.test(path)
}

/** Returns the {@link CopySource.name} of a path. */
export function sourceNameOf(path: string): string {
  const name = path.split('/').findLast((segment) => segment !== '') ?? '.'
  return name === '..' ? '.' : name
}

/**
 * Decides whether the copy goes `into` the destination, which is a directory, under the source's
 * name, or is stored `as` the destination.
 * @throws {DataRefusedError} if the two do not fit together
 */
export function planCopy(source: CopySource, { path, kind }: CopyDestination): 'into' | 'as' {
  if (kind === 'directory') return 'into'
  if (source.kind === 'directory' && kind === 'file')
    throw new DataRefusedError(`${path} is a file, so a directory cannot be copied to it`)
  if (source.kind === 'archive' || (source.kind === 'file' && namesDirectory(path)))
    throw new DataRefusedError(`${path} is not a directory`, { remedy: 'name one that exists' })
  return 'as'
}
