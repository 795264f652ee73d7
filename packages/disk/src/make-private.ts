/** Restores private modes, which Kubernetes's `fsGroup` loosens at every mount of a volume. */
import { constants, type Stats } from 'node:fs'
import { lstat, open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { checkType } from '@mycelium/interface/arguments'

const OTHERS = 0o077
/** The sticky bit marks a directory that is meant to be shared, such as /tmp. */
const STICKY = 0o1000
/** The errors for a path that is gone or cannot be changed. Opening it reports what matters. */
const SKIPPED: ReadonlySet<unknown> = new Set(['ENOENT', 'ENOTDIR', 'ELOOP', 'EROFS'])

/**
 * Takes all permissions from group and others, on a file or on a directory and everything in it.
 * It leaves alone symlinks, sticky directories and what another user owns. A missing path is no
 * error. On Windows, which has no such modes, it does nothing.
 */
export async function makePrivate(path: string): Promise<void> {
  checkType('path', path, 'string')
  try {
    const found = await lstat(path)
    if (!isOwn(found)) return
    if ((found.mode & OTHERS) !== 0) {
      // Another user may have replaced the entry since it was examined.
      const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
      await using file = await open(path, flags)
      const opened = await file.stat()
      if (!isOwn(opened)) return
      await file.chmod(opened.mode & 0o7700)
    }
    if (!found.isDirectory()) return
    for (const name of await readdir(path)) await makePrivate(join(path, name))
  } catch (error) {
    if (!SKIPPED.has((error as NodeJS.ErrnoException).code)) throw error
  }
}

function isOwn(found: Stats): boolean {
  if (found.uid !== process.geteuid?.()) return false
  return found.isFile() || (found.isDirectory() && (found.mode & STICKY) === 0)
}
