/** Reads what processes use from /proc. Memory is a proportional share, in bytes. */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { kibibytesIn } from './kit.ts'

const GUEST_FILE = 'mycelium-guest'

export interface ProcessMemory {
  /** The emulator's translated code: the anonymous executable mappings of a QEMU. */
  readonly translated: number
  /** The guest's system, which all QEMUs of a machine map shared and read-only. */
  readonly system: number
  /** All mappings except the guest's memory. A standby writes most of that without mapping it. */
  readonly all: number
}

export function memoryOf(pid: number): ProcessMemory {
  const mappings = readFileSync(`/proc/${pid}/smaps`, 'utf8').split(/^(?=[\da-f]+-)/m)
  const bytesOf = (some: readonly string[]): number =>
    some.reduce((sum, mapping) => sum + kibibytesIn(mapping, 'Pss') * 1_024, 0)
  return {
    translated: bytesOf(mappings.filter((mapping) => /^\S+ rwx. \S+ 00:00 /.test(mapping))),
    system: bytesOf(mappings.filter((mapping) => /^\S+ r--s .*\/[\da-f]{64}\n/.test(mapping))),
    all: bytesOf(mappings.filter((mapping) => !mapping.includes(GUEST_FILE))),
  }
}

/** Returns the allocated size of the guest's memory file that a host process has open. */
export function guestBytesOf(host: number): number {
  for (const fd of readdirSync(`/proc/${host}/fd`)) {
    const path = `/proc/${host}/fd/${fd}`
    if (unlessGone(() => readlinkSync(path))?.includes(GUEST_FILE))
      return statSync(path).blocks * 512
  }
  throw new Error(`process ${host} has no guest memory`)
}

/** Returns the time that the present threads of a process have run. It is finer than its ticks. */
export function processorMsOf(pid: number): number {
  const nanoseconds = readdirSync(`/proc/${pid}/task`).map((thread) =>
    unlessGone(() => parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1'), 10)),
  )
  return nanoseconds.reduce((sum: number, one = 0) => sum + one, 0) / 1e6
}

/** Returns the bytes that a process has caused to be written to a disk (proc_pid_io(5)). */
export function writtenBytesOf(pid: number): number {
  return Number(/^write_bytes: (\d+)$/m.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))?.[1])
}

export function anonymousBytesOf(pid: number): number {
  return kibibytesIn(readFileSync(`/proc/${pid}/status`, 'latin1'), 'RssAnon') * 1_024
}

export function parentOf(pid: number): number {
  return Number(/^PPid:\s+(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1])
}

/** Returns undefined if what `read` reads has ended or was closed meanwhile. */
export function unlessGone<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ESRCH') return undefined
    throw error
  }
}
