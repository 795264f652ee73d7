/** Manages the temporary directories in which commands copy Compose files and env files. */
import { lstat, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { makeOwnFolder, sweepOwnFolders } from '@mycelium/component'

const PREFIX = 'mycelium-compose-'
/** {@link makeOwnFolder} records the owning process in this file. */
const OWNER_FILE = 'owner'
/**
 * The maximum age of a directory without an owner. Older releases use theirs for about a second.
 */
export const OWNERLESS_MS_MAX = 60_000
/**
 * The maximum age with an owner, which cannot be checked in another container or after a reboot.
 */
export const OWNED_MS_MAX = 3_600_000

/** Removes what this user's killed commands left in `parent`, and creates a new directory. */
export async function makeCopiesFolder(parent: string): Promise<string> {
  await sweepOwnFolders(PREFIX, parent)
  const names = await readdir(parent).catch(() => [])
  for (const name of names.filter((one) => one.startsWith(PREFIX))) {
    // Another command may remove it at the same time.
    await removeIfOld(join(parent, name)).catch(() => {})
  }
  return await makeOwnFolder(PREFIX, parent)
}

async function removeIfOld(path: string): Promise<void> {
  const found = await lstat(path)
  if (!found.isDirectory() || found.uid !== process.getuid?.()) return
  const ageMsMax = (await readdir(path)).includes(OWNER_FILE) ? OWNED_MS_MAX : OWNERLESS_MS_MAX
  if (Date.now() - found.mtimeMs > ageMsMax) await rm(path, { recursive: true, force: true })
}
