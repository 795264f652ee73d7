import { access, mkdir, mkdtemp, readdir, rename, rm, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { makeFolders } from '@mycelium/disk'

/** The number of directories of one kind that are kept. The oldest are removed. */
export const FOLDERS_MAX = 3
const TEMPORARY = 'temporary-'
/** A temporary directory older than this was left by a process that was killed. */
export const TEMPORARY_AGE_MAX_MS = 3_600_000

/**
 * A cache of directories that are built once and then only read. It is safe for concurrent use,
 * also across processes: each caller builds in its own directory, and the first rename wins.
 */
export interface GuestCache {
  readonly folder: string
  /**
   * Returns a cached directory, and builds it if it is missing.
   * @param name - the kind, then `-` and a suffix that distinguishes directories of that kind
   * @param make - fills an empty directory
   * @returns the absolute path of the directory
   */
  getOrBuild(name: string, make: (folder: string) => Promise<void>): Promise<string>
  /** Returns the absolute path of the newest directory whose name has one of the prefixes. */
  newest(...prefixes: readonly string[]): Promise<string | undefined>
  /** Creates an empty directory that the caller must remove. If it is killed, a later run does. */
  makeTemporary(): Promise<string>
}

/** @param folder - `$XDG_CACHE_HOME/mycelium` or `~/.cache/mycelium` by default */
export async function openGuestCache(folder: string = defaultFolder()): Promise<GuestCache> {
  await makeFolders(folder)
  await sweep(folder)
  return {
    folder,
    getOrBuild: (name, make) => getOrBuild(folder, name, make),
    newest: async (...prefixes) => (await newestFirst(folder, prefixes))[0],
    makeTemporary: () => makeTemporary(folder),
  }
}

function defaultFolder(): string {
  const xdg = process.env['XDG_CACHE_HOME']
  return join(xdg === undefined || xdg === '' ? join(homedir(), '.cache') : xdg, 'mycelium')
}

async function makeTemporary(cache: string): Promise<string> {
  return await mkdtemp(join(cache, TEMPORARY))
}

async function getOrBuild(
  cache: string,
  name: string,
  make: (folder: string) => Promise<void>,
): Promise<string> {
  const folder = join(cache, name)
  if (await exists(folder)) return folder
  const temporary = await makeTemporary(cache)
  // Unpacking an archive backdates its target, and `sweep` would take that for abandoned.
  const content = join(temporary, 'content')
  try {
    await mkdir(content, { mode: 0o700 })
    await make(content)
    await rename(content, folder)
  } catch (error) {
    // Another caller finished first, and its result is equivalent.
    if (await exists(folder)) return folder
    throw error
  } finally {
    await rm(temporary, { recursive: true, force: true })
  }
  await keepNewest(cache, name.replace(/[^-]*$/, ''))
  return folder
}

/** Removes the temporary directories of killed runs. */
async function sweep(cache: string): Promise<void> {
  for (const name of await readdir(cache)) {
    if (!name.startsWith(TEMPORARY)) continue
    const path = join(cache, name)
    const { mtimeMs } = await stat(path).catch(() => ({ mtimeMs: Date.now() }))
    if (Date.now() - mtimeMs > TEMPORARY_AGE_MAX_MS)
      await rm(path, { recursive: true, force: true })
  }
}

async function keepNewest(cache: string, prefix: string): Promise<void> {
  for (const path of (await newestFirst(cache, [prefix])).slice(FOLDERS_MAX)) {
    await rm(path, { recursive: true, force: true })
  }
}

async function newestFirst(cache: string, prefixes: readonly string[]): Promise<string[]> {
  const names = (await readdir(cache)).filter((name) =>
    prefixes.some((prefix) => name.startsWith(prefix)),
  )
  const ages = await Promise.all(
    names.map(async (name) => ({ name, mtimeMs: (await stat(join(cache, name))).mtimeMs })),
  )
  ages.sort((left, right) => right.mtimeMs - left.mtimeMs)
  return ages.map(({ name }) => join(cache, name))
}

export async function exists(path: string): Promise<boolean> {
  return await access(path).then(
    () => true,
    () => false,
  )
}
