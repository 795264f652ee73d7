/**
 * An exclusive lock on a directory, for Linux only. Node has no flock, so two mechanisms are
 * combined. The first is a listening abstract socket named after the directory's device and inode:
 * the kernel gives it to one process and frees it on exit, but only within one network namespace.
 * The second is a file that names the process, which works only within one PID namespace.
 */
import { readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { Server } from 'node:net'
import { join } from 'node:path'
import { TEMPORARY_SUFFIX } from './whole-file.ts'

/**
 * The maximum length of a lock's `purpose`. A socket name has 107 usable bytes (unix(7)), which
 * must also fit a zero byte, two slashes and two 20-digit numbers. A truncated name could collide
 * with that of another directory.
 */
export const LOCK_PURPOSE_BYTES_MAX = 64

const LOCK_FILE_NAME = 'lock'

/**
 * Takes an advisory lock on an existing directory, until it is released or the process exits for
 * any reason. The lock owns the file `lock` in the directory.
 *
 * @param purpose - identifies the program in socket listings. Use one purpose per directory: locks
 * with different purposes do not reliably exclude each other
 * @returns an idempotent release function, or `undefined` if this or another process holds the lock
 * @throws {RangeError} `purpose` is empty or longer than {@link LOCK_PURPOSE_BYTES_MAX}
 */
export async function lockFolder(
  folder: string,
  purpose: string,
): Promise<(() => Promise<void>) | undefined> {
  const length = Buffer.byteLength(purpose)
  if (length < 1 || length > LOCK_PURPOSE_BYTES_MAX) {
    throw new RangeError(`purpose must have 1..${LOCK_PURPOSE_BYTES_MAX} bytes, got ${length}`)
  }
  const { dev, ino } = await stat(folder, { bigint: true })
  const server = createServer((socket) => socket.destroy())
  if (!(await listen(server, `\0${purpose}/${dev}/${ino}`))) return undefined
  server.unref()
  const close = (): Promise<void> => new Promise((resolve) => server.close(() => resolve()))
  const path = join(folder, LOCK_FILE_NAME)
  try {
    const own = await processMark('self')
    const other = await readFile(path, 'utf8').catch(() => '')
    const [pid = ''] = other.split(' ')
    // PIDs are soon reused, so the mark includes the process's start time.
    if (/^\d+$/.test(pid) && other !== own && (await processMark(pid)) === other) {
      await close()
      return undefined
    }
    await rm(path + TEMPORARY_SUFFIX, { force: true })
    await writeFile(path + TEMPORARY_SUFFIX, own, { mode: 0o600, flag: 'wx' })
    await rename(path + TEMPORARY_SUFFIX, path)
  } catch (error) {
    await close()
    throw error
  }
  let released: Promise<void> | undefined
  return () => (released ??= rm(path, { force: true }).finally(close))
}

/** Listens on `path`. Returns false if the address is in use. */
function listen(server: Server, path: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(false)
      else reject(error)
    })
    server.listen(path, () => resolve(true))
  })
}

/**
 * Identifies a process as "pid, start time in clock ticks, boot id". Empty if it is gone or dead.
 */
async function processMark(pid: string): Promise<string> {
  const line = await readFile(`/proc/${pid}/stat`, 'latin1').catch(() => '')
  if (line === '') return ''
  const boot = await readFile('/proc/sys/kernel/random/boot_id', 'latin1')
  // The name in parentheses may contain anything. The state is field 3, the start time field 22.
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ')
  // Many containers never reap zombies. A zombie counts as alive only while it has other threads.
  const threads = fields[0] === 'Z' ? await readdir(`/proc/${pid}/task`).catch(() => []) : undefined
  if (threads !== undefined && threads.length < 2) return ''
  return `${line.slice(0, line.indexOf(' '))} ${fields[19] ?? ''} ${boot.trim()}`
}
