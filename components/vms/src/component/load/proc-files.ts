/**
 * Reads the kernel's counters, as proc(5) describes them. None of these files makes the kernel walk
 * a guest's pages, as `smaps` would. A process that has ended counts as zero.
 */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { open, readFile } from 'node:fs/promises'
import { readThreadTimes } from '@mycelium/interface/system'
import type { CpuReading } from '../../core/load/cpu-meter.ts'

/** The length of a tick in these files (`USER_HZ`). */
const TICK_MS = 10
/** The unit of `st_blocks`. */
const BLOCK_BYTES = 512
/** `pagemap` has an entry for each page, whose highest bit is set if the page is in memory. */
const PAGEMAP = { entryBytes: 8, presentBit: 0x80, readBytes: 2 ** 18 } as const

function orElse<Value>(fallback: Value, read: () => Value): Value {
  try {
    return read()
  } catch {
    return fallback
  }
}

const textOf = (path: string): string => orElse('', () => readFileSync(path, 'latin1'))
const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)

/** Returns the ticks of the CPUs on which this process, and so its guests, may run. */
export function readCpuTicks(): Pick<CpuReading, 'allTicks' | 'busyTicks'> {
  return cpuTicksIn({ stat: textOf('/proc/stat'), status: textOf('/proc/self/status') })
}

export function cpuTicksIn(files: {
  readonly stat: string
  readonly status: string
}): Pick<CpuReading, 'allTicks' | 'busyTicks'> {
  const [, list = ''] = /^Cpus_allowed_list:\s*(\S+)/m.exec(files.status) ?? []
  const ranges = list.split(',').map((range) => range.split('-').map(Number))
  const rows = [...files.stat.matchAll(/^cpu(\d+) (.*)$/gm)]
  const allowed = rows.filter(([, cpu]) =>
    ranges.some(([first = 0, last = first]) => first <= Number(cpu) && Number(cpu) <= last),
  )
  // A container may list only its own CPUs, under other numbers.
  const ticks = (allowed.length > 0 ? allowed : rows).map(([, , columns = '']) =>
    // The later columns are the time of guests, which the first two include.
    columns.split(' ', 8).map(Number),
  )
  const allTicks = sum(ticks.flat())
  const idleTicks = sum(ticks.map(([, , , idle = 0, ioWait = 0]) => idle + ioWait))
  return { allTicks, busyTicks: allTicks - idleTicks }
}

/** Returns the CPU time of all threads of these processes. */
export function readUsedMs(pids: readonly number[]): number {
  const ticks = pids.flatMap((pid) => {
    const stat = textOf(`/proc/${pid}/stat`)
    // The name may contain spaces. The fields after it begin with the third.
    return stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11, 13)
      .map(Number)
  })
  return TICK_MS * sum(ticks)
}

/** Returns the bytes that these processes have caused to be written to disks. */
export function readWrittenBytes(pids: readonly number[]): number {
  const fields = pids.map((pid) => /^write_bytes: (\d+)/m.exec(textOf(`/proc/${pid}/io`)))
  return sum(fields.map((field) => Number(field?.[1] ?? 0)))
}

/**
 * Returns the memory of an emulator's translated code, which is in its anonymous mappings that are
 * both writable and executable. These files wait while the process changes its mappings.
 */
export async function readTranslatedBytes(pid: number): Promise<number> {
  const { entryBytes, presentBit, readBytes } = PAGEMAP
  try {
    const maps = await readFile(`/proc/${pid}/maps`, 'latin1')
    const pageBytes = pageBytesIn(await readFile('/proc/self/auxv'))
    await using pagemap = await open(`/proc/${pid}/pagemap`)
    const entries = Buffer.alloc(readBytes)
    let pages = 0
    for (const [, ...range] of maps.matchAll(/^(\w+)-(\w+) rwx. \w+ 00:00 /gm)) {
      const [start = 0, end = 0] = range.map((hex) => (parseInt(hex, 16) / pageBytes) * entryBytes)
      for (let at = start; at < end; at += readBytes) {
        const { bytesRead } = await pagemap.read(entries, 0, Math.min(readBytes, end - at), at)
        for (let top = entryBytes - 1; top < bytesRead; top += entryBytes)
          if (entries[top]! & presentBit) pages++
      }
    }
    return pages * pageBytes
  } catch {
    return 0
  }
}

/** Finds `AT_PAGESZ` in an auxiliary vector, which consists of pairs of 64-bit words. */
function pageBytesIn(vector: Buffer): number {
  const AT_PAGESZ = 6n
  let at = 0
  while (vector.readBigUInt64LE(at) !== AT_PAGESZ) at += 16
  return Number(vector.readBigUInt64LE(at + 8))
}

/** Returns how long these threads have waited for a CPU, or 0 if the kernel does not count it. */
export function readWaitedMs(pid: number, threads: readonly number[]): number {
  return sum([...new Set(threads)].map((thread) => readThreadTimes({ pid, thread }).waitedMs))
}

/**
 * Returns the private memory of these processes, and that of the memory files that they share.
 * Such a file counts once, with the pages that neither process has mapped.
 */
export function readUsedBytes(pids: readonly number[]): { own: number; shared: number } {
  const statuses = pids.map((pid) => textOf(`/proc/${pid}/status`))
  const bytesOf = (field: string): number[] =>
    statuses.map(
      (text) => 1_024 * Number(new RegExp(`^${field}:\\s*(\\d+)`, 'm').exec(text)?.[1] ?? 0),
    )
  const files = new Map(pids.flatMap(memoryFilesOf))
  // The mapped pages stand in for the files if their descriptors are closed or hidden.
  const shared = Math.max(sum([...files.values()]), ...bytesOf('RssShmem'))
  return { own: sum(bytesOf('RssAnon')), shared }
}

function memoryFilesOf(pid: number): (readonly [inode: number, bytes: number])[] {
  const folder = `/proc/${pid}/fd`
  return orElse([], () => readdirSync(folder)).flatMap((fd) =>
    orElse([], () => {
      if (!readlinkSync(`${folder}/${fd}`).startsWith('/memfd:')) return []
      const { ino, blocks } = statSync(`${folder}/${fd}`)
      return [[ino, blocks * BLOCK_BYTES] as const]
    }),
  )
}
