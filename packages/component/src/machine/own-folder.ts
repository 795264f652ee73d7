/** Temporary directories that belong to one process, and are cleaned up if it was killed. */
import { constants, opendirSync, readFileSync, readlinkSync, type Stats } from 'node:fs'
import { lstat, mkdtemp, open, rm, stat, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'

/** The file in each directory that identifies the owning process. */
const OWNER_FILE = 'owner'
const OWNER_BYTES_MAX = 256

/** The maximum number of directories that one sweep removes. The rest is left to the next. */
export const SWEPT_MAX = 32
/** The maximum number of entries read from the parent directory. */
const SEEN_MAX = 100_000

/**
 * Creates a directory with mode 0700, which this process has to remove. Rejects with the system
 * error, and then leaves nothing behind.
 *
 * @returns its path
 */
export async function makeOwnFolder(prefix: string, within: string): Promise<string> {
  const path = await mkdtemp(join(within, prefix))
  try {
    await writeFile(join(path, OWNER_FILE), markOf('self') ?? '', { mode: 0o600 })
    return path
  } catch (error) {
    await rm(path, { recursive: true, force: true })
    throw error
  }
}

/**
 * Removes up to {@link SWEPT_MAX} directories left by killed processes of this user. A directory
 * stays if its owner may be alive, for example in another container. Never rejects.
 */
export async function sweepOwnFolders(prefix: string, parent: string): Promise<void> {
  const within = resolve(parent)
  try {
    if (!isSafeParent(await stat(within))) return
    let left = SWEPT_MAX
    for (const name of namesIn(within, prefix)) {
      const path = join(within, name)
      if (!(await isAbandoned(path))) continue
      // Its last child processes may still be exiting. What fails is left to the next sweep.
      await rm(path, { recursive: true, force: true }).catch(() => {})
      if (--left === 0) return
    }
  } catch {
    // An unreadable parent is reported when a directory is created in it.
  }
}

/** Returns whether no other user can move our directories away and substitute something else. */
function isSafeParent({ uid, mode }: Stats): boolean {
  const isOfSomebodyElse = uid !== 0 && uid !== process.getuid?.()
  const isOpen = (mode & 0o022) !== 0 && (mode & 0o1000) === 0
  return !isOfSomebodyElse && !isOpen
}

/** Returns the names of the entries that start with `prefix`. */
export function namesIn(folder: string, prefix: string): readonly string[] {
  const names: string[] = []
  const entries = opendirSync(folder)
  try {
    for (let seen = 0; seen < SEEN_MAX; seen++) {
      const entry = entries.readSync()
      if (entry === null) break
      if (entry.name.startsWith(prefix)) names.push(entry.name)
    }
  } finally {
    entries.closeSync()
  }
  return names
}

/** Returns whether the directory's owner process has exited. */
async function isAbandoned(path: string): Promise<boolean> {
  try {
    return (await isOurs(path)) && isGone(await readOwner(join(path, OWNER_FILE)))
  } catch {
    return false
  }
}

/**
 * Returns whether the path is a private directory of this user, not a symlink. Rejects as `lstat`
 * does.
 */
export async function isOurs(path: string): Promise<boolean> {
  const status = await lstat(path)
  if (!status.isDirectory() || status.uid !== process.getuid?.()) return false
  return (status.mode & 0o777) === 0o700
}

async function readOwner(path: string): Promise<string> {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
  await using file = await open(path, flags)
  const { buffer, bytesRead } = await file.read(Buffer.alloc(OWNER_BYTES_MAX), 0)
  return buffer.toString('latin1', 0, bytesRead)
}

/**
 * Returns a string that identifies a process: its pid, its start time in clock ticks, the boot id
 * and the PID namespace. Returns undefined if the process does not exist or is a zombie.
 */
function markOf(pid: string): string | undefined {
  const line = readStat(pid)
  if (line === undefined) return undefined
  // The name in parentheses may contain anything. The state is field 3, the start time field 22.
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ')
  if (fields[0] === 'Z') return undefined
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim()
  const space = readlinkSync('/proc/self/ns/pid')
  return [line.slice(0, line.indexOf(' ')), fields[19], boot, space].join(' ')
}

function readStat(pid: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'latin1')
  } catch (error) {
    // ESRCH occurs if the process exits during the read.
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}

/**
 * Returns whether the marked process has exited. Returns false if that cannot be known, because the
 * mark is from another boot (a shared disk) or PID namespace.
 */
function isGone(mark: string): boolean {
  const [own, other] = [markOf('self')?.split(' ') ?? [], mark.split(' ')]
  const [pid = ''] = other
  const isComparable = own.length === other.length && own.slice(2).join() === other.slice(2).join()
  // A /proc of another namespace lists this process under another pid.
  if (!isComparable || own[0] !== String(process.pid) || !/^\d+$/.test(pid)) return false
  return markOf(pid) !== mark
}
