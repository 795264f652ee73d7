/** Folders, records and programs for tests of logs on real disks. */
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { crc32 } from 'node:zlib'
import {
  type DiskLog,
  type DiskLogInit,
  type Entry,
  type HardState,
  type LogRecord,
  type Membership,
  openDiskLog,
  type Snapshot,
} from '../../src/index.ts'

export const SEGMENT_BYTES: number = 64 * 2 ** 10

export interface Folder extends Disposable {
  readonly path: string
  /** The sorted file names, without the leading zeros of their numbers. */
  readonly names: readonly string[]
}

export function makeFolder(): Folder {
  const parent = mkdtempSync(join(tmpdir(), 'mycelium-raft-'))
  const path = join(parent, 'log')
  return {
    path,
    get names() {
      const names = readdirSync(path).sort()
      return names.map((name) => name.replaceAll(/-0+(?=[\da-f])/g, '-'))
    },
    [Symbol.dispose]: () => rmSync(parent, { recursive: true, force: true }),
  }
}

export function membershipOf(...voters: readonly string[]): Membership {
  return { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
}

export function snapshotOf(index: number, data: Uint8Array, term = 1): Snapshot {
  return { id: { term, index }, membership: membershipOf('a', `v${index}`), data }
}

export const START: Snapshot = {
  id: { term: 1, index: 1 },
  membership: membershipOf('a'),
  data: Uint8Array.of(1, 2, 3),
}

export function entryOf(index: number, bytes = 20, term = 1): Entry {
  return { kind: 'normal', term, index, data: new Uint8Array(bytes).fill(index) }
}

/** Replaces the data with its length and checksum, since comparing the data takes seconds. */
export function summed(one: Entry | Snapshot | undefined): object | undefined {
  if (one === undefined || !('data' in one)) return one
  return { ...one, data: `${one.data.length} bytes, ${crc32(one.data)}` }
}

/** Returns a record with the entries `from` to `to`, inclusive. */
export function recordOf(from: number, to: number = from, bytes = 20): LogRecord {
  return { entries: Array.from({ length: to + 1 - from }, (_, at) => entryOf(from + at, bytes)) }
}

export function hardStateOf(term: number, commit: number): HardState {
  return { term, vote: 'a', commit }
}

/** Appends a record, and resolves when it is durable. */
export function append(log: DiskLog, record: LogRecord, mustSync = true): Promise<void> {
  return new Promise((done) => log.append(record, mustSync, done))
}

/** Opens a log with small segments. */
export function open(folder: Folder, init: Partial<DiskLogInit> = {}): Promise<DiskLog> {
  return openDiskLog({ folder: folder.path, segmentBytes: SEGMENT_BYTES, ...init })
}

/** Returns the indexes of the entries in a log. */
export function indexesOf({ storage }: DiskLog): readonly number[] {
  const { firstIndex, lastIndex } = storage
  return storage.entries(firstIndex, lastIndex + 1, Infinity).map(({ index }) => index)
}

export function numbers(from: number, to: number): readonly number[] {
  return Array.from({ length: to + 1 - from }, (_, at) => from + at)
}

/** Durably appends entries up to `to`, two per segment. */
export async function fill(log: DiskLog, to: number): Promise<void> {
  for (let index = log.storage.lastIndex + 1; index <= to; index++) {
    const record = recordOf(index, index, 20_000)
    await append(log, record)
    log.storage.persist(record)
  }
}

const pathOf = (program: string): string => new URL(`programs/${program}`, import.meta.url).pathname
const CONDITION = '--conditions=@mycelium/source'

export interface Run {
  /** The lines that the program printed. */
  readonly lines: readonly string[]
  /** The program's standard error. */
  readonly complaint: string
}

/** Runs a program until it has printed `linesMax` lines, then kills it. */
export function runUntilKilled(
  program: string,
  args: readonly string[],
  linesMax: number,
): Promise<Run> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [CONDITION, pathOf(program), ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const lines: string[] = []
    let complaint = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      complaint += text
    })
    createInterface({ input: child.stdout }).on('line', (line) => {
      lines.push(line)
      if (lines.length === linesMax) child.kill('SIGKILL')
    })
    child.once('error', reject)
    child.once('close', () => resolve({ lines, complaint }))
  })
}

/** Runs a program after the shell command `limit`, such as a `ulimit`. */
export function runLimited(program: string, args: readonly string[], limit: string): Run {
  const node = [process.execPath, CONDITION, pathOf(program), ...args]
  const { stdout, stderr } = spawnSync('sh', ['-c', `${limit} && exec "$@"`, 'sh', ...node], {
    encoding: 'utf8',
  })
  return { lines: stdout.split('\n').filter((line) => line !== ''), complaint: stderr }
}

const mounting = spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'none', '/mnt'])
/** Why {@link runOnSmallDisk} cannot be used here, or an empty string if it can. */
export const noSmallDisk: string =
  mounting.status === 0 ? '' : ' (not tried: needs the right to mount)'

/** Runs a program whose first argument is a private tmpfs of the given size. */
export function runOnSmallDisk(
  program: string,
  { mountPoint, bytes }: { readonly mountPoint: string; readonly bytes: number },
): Run {
  const mount = `mount -t tmpfs -o mode=700,size=${bytes} none ${mountPoint} && exec "$@"`
  const node = [process.execPath, CONDITION, pathOf(program), mountPoint]
  const { stdout, stderr } = spawnSync('unshare', ['--mount', 'sh', '-c', mount, 'sh', ...node], {
    encoding: 'utf8',
  })
  return { lines: stdout.split('\n').filter((line) => line !== ''), complaint: stderr }
}

/** Prefixes the file name in an error's message with the directory, as the log reports it. */
export function within({ path }: { readonly path: string }, error: Error): Error {
  return Object.assign(error, { message: `${path}/${error.message}` })
}
