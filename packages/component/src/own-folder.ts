/** Folders in the temporary folder that belong to one process, and are removed if it was killed. */
import { constants, opendirSync, readFileSync, readlinkSync, type Stats } from 'node:fs'
import { lstat, mkdtemp, open, rm, stat, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'

/** In the folder: which process it belongs to. */
const OWNER_FILE = 'owner'
const OWNER_BYTES_MAX = 256

/** Folders that one process removes; what more were killed have left is for the next. */
export const SWEPT_MAX = 32
/** Entries of the temporary folder that are looked at. */
const SEEN_MAX = 100_000

/**
 * Makes a folder, 0700, which this process has to remove. Rejects as the system does; then nothing
 * is left of it.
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
 * Removes folders that processes of this user left which were killed: at most {@link SWEPT_MAX}.
 * Never one whose owner may live: it stays if that is not certain, as from within another
 * container. Never rejects.
 */
export async function sweepOwnFolders(prefix: string, parent: string): Promise<void> {
  const within = resolve(parent)
  try {
    if (!isOurPlace(await stat(within))) return
    let left = SWEPT_MAX
    for (const name of namesIn(within, prefix)) {
      const path = join(within, name)
      if (!(await isAbandoned(path))) continue
      // Its last children may just be ending in it; whatever fails stays for the next one.
      await rm(path, { recursive: true, force: true }).catch(() => {})
      if (--left === 0) return
    }
  } catch {
    // A folder that cannot be read is told of when one is made in it.
  }
}

/** Nobody else may move our folders away and put something else in their place. */
function isOurPlace({ uid, mode }: Stats): boolean {
  const isOfSomebodyElse = uid !== 0 && uid !== process.getuid?.()
  const isOpen = (mode & 0o022) !== 0 && (mode & 0o1000) === 0
  return !isOfSomebodyElse && !isOpen
}

/** Of the folders that begin so. */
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

/** Its owner is gone. */
async function isAbandoned(path: string): Promise<boolean> {
  try {
    return (await isOurs(path)) && isGone(await readOwner(join(path, OWNER_FILE)))
  } catch {
    return false
  }
}

/** Ours alone, and no link. Rejects as `lstat`. */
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
 * One process: its number, its time of start in clock ticks, and where numbers mean the same: boot
 * and PID namespace. Nothing: there is none, or it is dead and only waits to be noticed.
 */
function markOf(pid: string): string | undefined {
  const line = readStat(pid)
  if (line === undefined) return undefined
  // The name, in brackets, may hold anything; the state is field 3, the time of start field 22.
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
    // Read while it dies, it is ESRCH.
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}

/** False where a mark cannot be judged: of another boot (a shared disk) or PID namespace. */
function isGone(mark: string): boolean {
  const [own, other] = [markOf('self')?.split(' ') ?? [], mark.split(' ')]
  const [pid = ''] = other
  const isComparable = own.length === other.length && own.slice(2).join() === other.slice(2).join()
  // A /proc of another namespace does not know us by our number.
  if (!isComparable || own[0] !== String(process.pid) || !/^\d+$/.test(pid)) return false
  return markOf(pid) !== mark
}
