import { fdatasync, ftruncate, read, write } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { HolePuncher } from './hole-puncher.ts'

/** The file operations that a volume needs. Positions and lengths are in bytes. */
export interface StoredFile {
  /** Fills `target`. Bytes beyond the end of the file read as zeroes. */
  read(target: Uint8Array, position: number): Promise<void>
  write(source: Uint8Array, position: number): Promise<void>
  /** Makes earlier writes durable, with the metadata needed to read them (fdatasync). */
  sync(): Promise<void>
  resize(sizeBytes: number): Promise<void>
  /** Deallocates a range. Resolves to true if it now reads as zeroes, false if nothing changed. */
  punchHole(position: number, length: number): Promise<boolean>
  /** Opens another descriptor of the file, if it is a real one. */
  reopen?(): Promise<FileHandle>
  close(): Promise<void>
}

type Done = (error: NodeJS.ErrnoException | null, count: number) => void

/** Calls a callback function of `node:fs`, which costs a fifth less than the FileHandle method. */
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

/** Wraps a file that is open for reading and writing. Closing the result closes the file. */
export function createStoredFile(file: FileHandle): StoredFile {
  return new SystemFile(file)
}
