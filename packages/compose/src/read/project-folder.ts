/** The folder of a project: which files Compose would read in it, and what lies inside. */
import { lstatSync, readdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'

/** In the order in which Compose prefers them. */
const USUAL_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']

/** Of the files with usual names, the one that counts is the first. */
export function usualFilesIn(folder: string): string[] {
  return USUAL_NAMES.map((name) => join(folder, name)).filter(isThere)
}

/** A name that Compose passes over for its letter case, or for what an editor has added. */
export function misnamedFileIn(folder: string): string | undefined {
  try {
    return readdirSync(folder).find((name) =>
      USUAL_NAMES.includes(name.toLowerCase().replace(/\.txt$/, '')),
    )
  } catch {
    return undefined // it is only for a hint
  }
}

export function overrideFilesIn(folder: string): string[] {
  return ['compose', 'docker-compose']
    .flatMap((stem) => ['yml', 'yaml'].map((ending) => join(folder, `${stem}.override.${ending}`)))
    .filter(isThere)
}

/**
 * Where a path leads, which need not exist, relative to a folder whose own path has no links.
 * Nothing: out of it, to the whole system, or through a link that leads nowhere.
 */
export function pathInside(folder: string, path: string): string | undefined {
  const real = realPathOf(resolve(folder, path))
  if (real === undefined || real === '/') return undefined
  const inner = relative(folder, real) || '.'
  return inner.split('/')[0] === '..' ? undefined : inner
}

function realPathOf(path: string): string | undefined {
  try {
    return realpathSync.native(path)
  } catch {
    const above = isThere(path) ? undefined : realPathOf(dirname(path))
    return above && join(above, basename(path))
  }
}

/** A link too, wherever it leads. */
export function isThere(path: string): boolean {
  try {
    lstatSync(path)
    return true
  } catch {
    return false
  }
}

/** As `permission denied`. */
export function reasonOf(error: unknown): string {
  return (error as Error).message.replace(/^E[A-Z]+: ([^,]*),.*/s, '$1')
}
