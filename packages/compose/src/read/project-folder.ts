/** Finds the files that Compose would read in a project directory, and confines paths to it. */
import { lstatSync, readdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'

/** The default file names, in Compose's order of preference. */
const USUAL_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']

/** Returns the existing files with default names. Compose uses the first. */
export function usualFilesIn(folder: string): string[] {
  return USUAL_NAMES.map((name) => join(folder, name)).filter(isThere)
}

/** Finds a file that Compose ignores because of its letter case or an added `.txt`. */
export function misnamedFileIn(folder: string): string | undefined {
  try {
    return readdirSync(folder).find((name) =>
      USUAL_NAMES.includes(name.toLowerCase().replace(/\.txt$/, '')),
    )
  } catch {
    return undefined // the result is only a hint
  }
}

export function overrideFilesIn(folder: string): string[] {
  return ['compose', 'docker-compose']
    .flatMap((stem) => ['yml', 'yaml'].map((ending) => join(folder, `${stem}.override.${ending}`)))
    .filter(isThere)
}

/**
 * Resolves a path, which need not exist, relative to a directory whose own path has no symlinks.
 * Returns undefined if it leads outside, to `/`, or through a dangling symlink.
 */
export function pathInside(folder: string, path: string): string | undefined {
  const real = realPathOf(resolve(folder, path))
  if (real === undefined || real === '/') return undefined
  const inner = relative(folder, real) || '.'
  return inner.split('/')[0] === '..' ? undefined : inner
}

function realPathOf(path: string): string | undefined {
  if (!isThere(path)) {
    const above = realPathOf(dirname(path))
    return above && join(above, basename(path))
  }
  try {
    return realpathSync.native(path)
  } catch {
    return undefined
  }
}

/** True if the path exists, even as a dangling symlink. */
export function isThere(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined
  } catch {
    return false
  }
}

/** Extracts the reason from a file system error, such as `permission denied`. */
export function reasonOf(error: unknown): string {
  return (error as Error).message.replace(/^E[A-Z]+: ([^,]*),.*/s, '$1')
}
