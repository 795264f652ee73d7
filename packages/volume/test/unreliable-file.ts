/** In-memory files, and a wrapper that injects disk faults. */
import assert from 'node:assert/strict'
import type { StoredFile } from '../src/stored-file.ts'

/** The unit that disks write atomically. */
const SECTOR_BYTES = 512

const systemError = (code: string): Error => Object.assign(new Error(code), { code })

/** A file in memory. */
export function createMemoryFile(): StoredFile {
  const sectors = new Map<number, Uint8Array>()
  /** Calls `visit` for each part of a range that lies in one sector. */
  const visit = (
    position: number,
    length: number,
    part: (sector: number, from: number, at: number, bytes: number) => void,
  ): void => {
    for (let at = 0; at < length;) {
      const from = (position + at) % SECTOR_BYTES
      const bytes = Math.min(SECTOR_BYTES - from, length - at)
      part(Math.floor((position + at) / SECTOR_BYTES), from, at, bytes)
      at += bytes
    }
  }
  return {
    read: async (target, position) => {
      visit(position, target.length, (sector, from, at, bytes) => {
        const found = sectors.get(sector)
        if (found === undefined) target.fill(0, at, at + bytes)
        else target.set(found.subarray(from, from + bytes), at)
      })
    },
    write: async (source, position) => {
      visit(position, source.length, (sector, from, at, bytes) => {
        const found = sectors.get(sector) ?? new Uint8Array(SECTOR_BYTES)
        found.set(source.subarray(at, at + bytes), from)
        sectors.set(sector, found)
      })
    },
    sync: async () => {},
    resize: async () => {},
    punchHole: async (position, length) => {
      visit(position, length, (sector) => void sectors.delete(sector))
      return true
    },
    close: async () => {},
  }
}

/**
 * A file that loses unsynced data at a power failure, and can fill up, fail to sync or corrupt
 * data.
 */
export class UnreliableFile implements StoredFile {
  readonly #file: StoredFile
  readonly #isNew: boolean
  /** The old contents of the sectors that have changed since the last sync began. */
  #before = new Map<number, Uint8Array>()
  /** The old contents of the sectors that the running sync covers. */
  #syncing = new Map<number, Uint8Array>()
  readonly #written = new Set<number>()
  isFull = false
  isSyncFailing = false
  #isLost = false
  #callsCount = 0

  /** @param isNew - whether the file was never written, so that old contents need not be read */
  constructor(file: StoredFile, isNew: boolean) {
    this.#file = file
    this.#isNew = isNew
  }

  /** Delays calls so that they overtake each other, as they do in Node's thread pool. */
  async #begin(): Promise<void> {
    const turns = (this.#callsCount++ * 7) % 5
    for (let turn = 0; turn < turns; turn++) await Promise.resolve()
    if (this.#isLost) throw systemError('EIO')
  }

  async read(target: Uint8Array, position: number): Promise<void> {
    await this.#begin()
    await this.#file.read(target, position)
  }

  async write(source: Uint8Array, position: number): Promise<void> {
    await this.#begin()
    await this.#keep(position, source.length)
    await this.#file.write(source, position)
  }

  async punchHole(position: number, length: number): Promise<boolean> {
    await this.#begin()
    await this.#keep(position, length)
    return await this.#file.punchHole(position, length)
  }

  async #keep(position: number, length: number): Promise<void> {
    const first = Math.floor(position / SECTOR_BYTES)
    const count = Math.ceil((position + length) / SECTOR_BYTES) - first
    const sectors = Array.from({ length: count }, (_, index) => first + index)
    if (this.isFull && sectors.some((sector) => !this.#written.has(sector))) {
      throw systemError('ENOSPC')
    }
    const before = new Uint8Array(count * SECTOR_BYTES)
    const isKnown = this.#isNew && sectors.every((sector) => !this.#written.has(sector))
    let isKept = true
    for (const [index, sector] of sectors.entries()) {
      this.#written.add(sector)
      if (this.#before.has(sector)) continue
      isKept = false
      const start = index * SECTOR_BYTES
      this.#before.set(sector, before.subarray(start, start + SECTOR_BYTES))
    }
    if (!isKept && !isKnown) await this.#file.read(before, first * SECTOR_BYTES)
  }

  async sync(): Promise<void> {
    await this.#begin()
    if (this.isSyncFailing) throw systemError('EIO')
    assert.equal(this.#syncing.size, 0, 'one at a time is enough')
    this.#syncing = this.#before
    this.#before = new Map()
    for (let turn = 0; turn < 9; turn++) await Promise.resolve()
    await this.#file.sync()
    if (!this.#isLost) this.#syncing = new Map()
  }

  async resize(sizeBytes: number): Promise<void> {
    await this.#begin()
    await this.#file.resize(sizeBytes)
  }

  /**
   * Simulates a power failure, after which this object is unusable. `isKept` decides for each
   * unsynced sector whether it survives.
   */
  async losePower(isKept: () => boolean): Promise<void> {
    this.#isLost = true
    for (const [sector, before] of [...this.#before, ...this.#syncing]) {
      if (!isKept()) await this.#file.write(before, sector * SECTOR_BYTES)
    }
  }

  /** Simulates the end of the process, after which only `inNextProcess` works. */
  kill(): void {
    this.#isLost = true
  }

  /** Opens the file in the next process. What was not synced stays so. */
  inNextProcess(): UnreliableFile {
    const next = new UnreliableFile(this.#file, false)
    next.#before = new Map([...this.#before, ...this.#syncing])
    return next
  }

  /** Flips one bit. */
  async rot(position: number): Promise<void> {
    const byte = new Uint8Array(1)
    await this.#file.read(byte, position)
    byte[0] = (byte[0] ?? assert.fail()) ^ 4
    await this.#file.write(byte, position)
  }

  async close(): Promise<void> {
    await this.#file.close()
  }
}
