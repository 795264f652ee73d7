/**
 * The two Linux locks that release 1b4e6eed takes, and by which it and this version exclude each
 * other. Each holds within one kind of namespace.
 */
import { once } from 'node:events'
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { ignoring } from '@mycelium/interface/errors'
import { TEMPORARY_SUFFIX } from './whole-file.ts'

/**
 * Listens on an abstract socket, which the kernel gives to one process of a network namespace.
 *
 * @returns `undefined` if another holder has it
 */
export async function lockByName(name: string): Promise<AsyncDisposable | undefined> {
  const server = createServer((socket) => socket.destroy())
  // Without `exclusive`, the workers of a cluster would share one socket.
  server.listen({ path: `\0${name}`, exclusive: true })
  if (!(await once(server, 'listening').catch(ignoring('EADDRINUSE')))) return undefined
  return server.on('error', () => {}).unref() // A connection that is not accepted does no harm.
}

/**
 * Writes a file that names this process, which others in its PID namespace can verify. Two
 * processes that do so at the same moment may both succeed.
 *
 * @returns `undefined` if the file names another live process
 */
export async function lockByMark(path: string): Promise<AsyncDisposable | undefined> {
  const own = await processMark('self')
  const other = await readFile(path, 'utf8').catch(() => '')
  const [pid = ''] = other.split(' ')
  // PIDs are soon reused, so the mark includes the process's start time.
  if (/^\d+$/.test(pid) && other !== own && (await processMark(pid)) === other) return undefined
  await rm(path + TEMPORARY_SUFFIX, { force: true })
  await writeFile(path + TEMPORARY_SUFFIX, own, { mode: 0o600, flag: 'wx' })
  await rename(path + TEMPORARY_SUFFIX, path)
  return { [Symbol.asyncDispose]: () => rm(path, { force: true }) }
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
