import { fdatasync, ftruncate, read, write } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { HolePuncher } from './hole-puncher.ts'

/** What a volume needs of a file. Positions and lengths in bytes. */
export interface StoredFile {
  /** Fills `target`; what lies behind the end of the file reads as zeroes. */
  read(target: Uint8Array, position: number): Promise<void>
  write(source: Uint8Array, position: number): Promise<void>
  /** What was written before is durable, and as much of the length as it takes to read it. */
  sync(): Promise<void>
  resize(sizeBytes: number): Promise<void>
  /** Gives room back. @returns whether the range reads as zeroes now; if not, nothing happened */
  punchHole(position: number, length: number): Promise<boolean>
  /** The same file once more, if it is one of the system. */
  reopen?(): Promise<FileHandle>
  close(): Promise<void>
}

type Done = (error: NodeJS.ErrnoException | null, count: number) => void

/** Calls a function of `node:fs`, which costs a fifth less than the same method of a FileHandle. */
function call(begin: (done: Done) => void): Promise<number> {
  return new Promise((resolve, reject) => {
    begin((error, count) => {
      if (error === null) resolve(count)
      else reject(error)
    })
  })
}

class SystemFile implements StoredFile {
  readonly #file: FileHandle
  readonly #fd: number
  readonly #holes: HolePuncher

  constructor(file: FileHandle) {
    this.#file = file
    this.#fd = file.fd
    this.#holes = new HolePuncher(file.fd)
  }

  async read(target: Uint8Array, position: number): Promise<void> {
    let done = 0
    while (done < target.length) {
      const [from, length] = [done, target.length - done]
      const count = await call((then) => {
        read(this.#fd, target, from, length, position + from, then)
      })
      if (count === 0) break
      done += count
    }
    if (done < target.length) target.fill(0, done)
  }

  async write(source: Uint8Array, position: number): Promise<void> {
    let done = 0
    while (done < source.length) {
      const [from, length] = [done, source.length - done]
      const count = await call((then) => {
        write(this.#fd, source, from, length, position + from, then)
      })
      if (count === 0) throw new Error('nothing was written')
      done += count
    }
  }

  async sync(): Promise<void> {
    await call((then) => fdatasync(this.#fd, (error) => then(error, 0)))
  }

  async resize(sizeBytes: number): Promise<void> {
    await call((then) => ftruncate(this.#fd, sizeBytes, (error) => then(error, 0)))
  }

  punchHole(position: number, length: number): Promise<boolean> {
    return this.#holes.punch(position, length)
  }

  reopen(): Promise<FileHandle> {
    return open(`/proc/self/fd/${this.#fd}`, 'r+')
  }

  async close(): Promise<void> {
    await this.#holes.close()
    await this.#file.close()
  }
}

/** @param file - open for reading and writing; closed with the result */
export function createStoredFile(file: FileHandle): StoredFile {
  return new SystemFile(file)
}
