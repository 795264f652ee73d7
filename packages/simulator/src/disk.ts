import type { Random } from '@mycelium/interface'
import { checkFields } from '@mycelium/interface/arguments'
import type { Coverage } from './coverage.ts'
import { DiskFullError } from './errors.ts'

/**
 * The files of one simulated machine. They survive process restarts, except for unsynced data:
 * `crash` keeps all, some or none of each file's unsynced tail.
 */
export interface SimulatedDisk {
  /** The file names, sorted. */
  readonly files: readonly string[]
  /** The total size of all files. */
  readonly usedBytes: number
  /** The size limit for future writes, or `Infinity`. Existing data is not affected. */
  capacityBytes: number
  /** Returns a copy of a file, or `undefined` if it does not exist. */
  read(file: string): Uint8Array | undefined
  /**
   * Appends to a file, creating it if needed.
   * @throws {DiskFullError} with nothing written
   */
  append(file: string, bytes: Uint8Array): void
  /** Makes the appended data survive a crash. */
  sync(file: string): void
  /**
   * Replaces a file atomically and durably, like a write, `fsync` and `rename`.
   * @throws {DiskFullError} with the old content intact
   */
  replace(file: string, bytes: Uint8Array): void
  /** Truncates a file durably. */
  truncate(file: string, length: number): void
  remove(file: string): void
  /** Simulates a power loss. */
  crash(): void
  /** Flips one bit of a file's durable data. Returns false if it has none. */
  rot(file: string): boolean
  /** Returns a copy of all files, for {@link SimulatedDisk.restore}. */
  backUp(): ReadonlyMap<string, Uint8Array>
  /** Rolls the disk back to an earlier copy. */
  restore(files: ReadonlyMap<string, Uint8Array>): void
}

export interface DiskDeps {
  readonly random: Random
  readonly coverage: Coverage
}

class File {
  /** The buffer, with spare capacity so that appending rarely copies. */
  #room: Uint8Array
  #length: number
  syncedLength: number

  constructor(bytes: Uint8Array) {
    this.#room = bytes
    this.#length = bytes.length
    this.syncedLength = 0
  }

  /** A view of the file's content. */
  get bytes(): Uint8Array {
    return this.#room.subarray(0, this.#length)
  }

  append(bytes: Uint8Array): void {
    const length = this.#length + bytes.length
    if (length > this.#room.length) {
      const room = new Uint8Array(2 * length)
      room.set(this.bytes)
      this.#room = room
    }
    this.#room.set(bytes, this.#length)
    this.#length = length
  }

  truncate(length: number): void {
    this.#length = Math.min(this.#length, length)
    this.syncedLength = Math.min(this.#length, this.syncedLength)
  }
}

function durable(bytes: Uint8Array): File {
  const file = new File(bytes.slice())
  file.syncedLength = bytes.length
  return file
}

export function createDisk(deps: DiskDeps): SimulatedDisk {
  checkFields('deps', deps, { random: 'object', coverage: 'object' })
  const { random, coverage } = deps
  const files = new Map<string, File>()
  const used = (): number => [...files.values()].reduce((sum, { bytes }) => sum + bytes.length, 0)
  const take = (disk: SimulatedDisk, bytes: number): void => {
    if (used() + bytes <= disk.capacityBytes) return
    coverage.hit('disk full')
    throw new DiskFullError(disk.capacityBytes)
  }
  return {
    capacityBytes: Infinity,
    get files() {
      return [...files.keys()].sort()
    },
    get usedBytes() {
      return used()
    },
    read: (file) => files.get(file)?.bytes.slice(),
    append(file, bytes) {
      take(this, bytes.length)
      const one = files.get(file) ?? new File(new Uint8Array())
      one.append(bytes)
      files.set(file, one)
    },
    sync(file) {
      const one = files.get(file)
      if (one !== undefined) one.syncedLength = one.bytes.length
    },
    replace(file, bytes) {
      take(this, bytes.length - (files.get(file)?.bytes.length ?? 0))
      files.set(file, durable(bytes))
    },
    truncate(file, length) {
      files.get(file)?.truncate(length)
    },
    remove: (file) => void files.delete(file),
    crash() {
      for (const [, one] of [...files].sort(([a], [b]) => (a < b ? -1 : 1))) {
        crashFile(one, random, coverage)
      }
    },
    rot(file) {
      const one = files.get(file)
      if (one === undefined || one.syncedLength === 0) return false
      coverage.hit('disk bit turned')
      const { bytes } = one
      const at = random.below(one.syncedLength)
      bytes[at] = (bytes[at] ?? 0) ^ (1 << random.below(8))
      return true
    },
    backUp: () => new Map([...files].map(([name, { bytes }]) => [name, bytes.slice()])),
    restore(old) {
      coverage.hit('disk restored')
      files.clear()
      for (const [name, bytes] of old) files.set(name, durable(bytes))
    },
  }
}

/**
 * Keeps all, none or part of the unsynced tail, each with the same probability. With a uniform
 * length, the first two cases would be rare.
 */
function crashFile(file: File, random: Random, coverage: Coverage): void {
  const unsynced = file.bytes.length - file.syncedLength
  if (unsynced === 0) return
  const way = random.below(3)
  const kept = way === 0 ? unsynced : way === 1 ? 0 : random.below(unsynced + 1)
  if (kept < unsynced) coverage.hit(kept === 0 ? 'disk suffix lost' : 'disk write torn')
  file.truncate(file.syncedLength + kept)
  file.syncedLength = file.bytes.length
}
