import { access, mkdtemp, readdir, rename, rm, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { makeFolders } from '@mycelium/disk'

/** Complete folders of one kind that are kept; the oldest go. */
export const FOLDERS_MAX = 3
const TEMPORARY = 'temporary-'
/** A temporary folder older than this was left by somebody who was killed, in milliseconds. */
export const TEMPORARY_AGE_MAX_MS = 3_600_000

/**
 * Folders that are made once and then only read. Callers may run at the same time, also in other
 * processes: each works in a folder of its own, and the first to rename it wins.
 */
export interface GuestCache {
  readonly folder: string
  /**
   * @param name - ends with `-` and what tells folders of one kind apart
   * @param make - fills an empty folder
   * @returns the absolute path of the folder
   */
  madeOnce(name: string, make: (folder: string) => Promise<void>): Promise<string>
  /** The absolute path of the folder that was made last of those whose names begin so. */
  newest(prefix: string): Promise<string | undefined>
  /** Makes an empty folder that the caller removes; if it is killed, a later one does. */
  makeTemporary(): Promise<string>
}

/** @param folder - `$XDG_CACHE_HOME/mycelium` or `~/.cache/mycelium` by default */
export async function openGuestCache(folder: string = defaultFolder()): Promise<GuestCache> {
  await makeFolders(folder)
  await sweep(folder)
  return {
    folder,
    madeOnce: (name, make) => madeOnce(folder, name, make),
    newest: async (prefix) => (await newestFirst(folder, prefix))[0],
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

async function madeOnce(
  cache: string,
  name: string,
  make: (folder: string) => Promise<void>,
): Promise<string> {
  const folder = join(cache, name)
  if (await exists(folder)) return folder
  const temporary = await makeTemporary(cache)
  try {
    await make(temporary)
    await rename(temporary, folder)
  } catch (error) {
    await rm(temporary, { recursive: true, force: true })
    // Somebody else was faster: theirs is as good.
    if (await exists(folder)) return folder
    throw error
  }
  await keepNewest(cache, name.replace(/[^-]*$/, ''))
  return folder
}

/** Removes what killed runs left. */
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
  for (const path of (await newestFirst(cache, prefix)).slice(FOLDERS_MAX)) {
    await rm(path, { recursive: true, force: true })
  }
}

async function newestFirst(cache: string, prefix: string): Promise<string[]> {
  const names = (await readdir(cache)).filter((name) => name.startsWith(prefix))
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
