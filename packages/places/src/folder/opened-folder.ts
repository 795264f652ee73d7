import { constants } from 'node:fs'
import { basename } from 'node:path/posix'
import { PLACE_FILE_BYTES_MAX } from '@mycelium/interface'
import { ignoring } from '@mycelium/interface/errors'
import { STORE_FILE_BYTES_MAX } from '../constants.ts'
import { CONTENT, createdFile, createdFolder, folderNamesOf, unfinishedName } from '../layout.ts'
import type { FilePart } from '../types.ts'
import type { FileProcess } from './file-process.ts'

/** An open directory, unaffected by later mounts, unmounts and renames. */
export class OpenedFolder {
  readonly #files: FileProcess
  readonly #descriptor: number
  /** The path through `/proc`, as a substitute for `openat`, which Node lacks. */
  readonly #path: string

  private constructor(files: FileProcess, descriptor: number) {
    this.#files = files
    this.#descriptor = descriptor
    this.#path = `/proc/self/fd/${descriptor}`
  }

  static async during<T>(
    files: FileProcess,
    path: string,
    use: (folder: OpenedFolder) => Promise<T>,
  ): Promise<T> {
    const descriptor = await files.call('open', path, constants.O_RDONLY | constants.O_DIRECTORY)
    try {
      return await use(new OpenedFolder(files, descriptor))
    } finally {
      await files.call('close', descriptor)
    }
  }

  /**
   * Runs `use` in a subdirectory, and opens each directory on the way. An NFS client caches a
   * missing name until it sees its parent directory change, and checks for that when the directory
   * is opened (nfs(5), "Directory entry caching" and "Close-to-open cache consistency").
   */
  within<T>(names: readonly string[], use: (folder: OpenedFolder) => Promise<T>): Promise<T> {
    const [name, ...rest] = names
    if (name === undefined) return use(this)
    return OpenedFolder.during(this.#files, this.#at(name), (folder) => folder.within(rest, use))
  }

  /** Like {@link within}, but creates missing directories. */
  async making<T>(names: readonly string[], use: (folder: OpenedFolder) => Promise<T>): Promise<T> {
    const [name, ...rest] = names
    if (name === undefined) return use(this)
    await this.#files.call('mkdir', this.#at(name), await this.#mode()).catch(ignoring('EEXIST'))
    await this.#sync()
    return this.within([name], (folder) => folder.making(rest, use))
  }

  realPath(): Promise<string> {
    return this.#files.call('readlink', this.#path)
  }

  /** Reads the file that was created or written at a path of the witness. */
  find(path: string): Promise<Uint8Array | undefined> {
    const name = basename(path)
    return this.within(folderNamesOf(path), async (folder) => {
      return (await folder.read(createdFile(name))) ?? folder.read(name)
    }).catch(ignoring('ENOENT'))
  }

  /** Reads a written file of a file store, or a part of it. */
  findLarge(path: string, part: FilePart | undefined): Promise<Uint8Array | undefined> {
    const name = basename(path)
    return this.within(folderNamesOf(path), (folder) =>
      part ? folder.#readPart(name, part) : folder.read(name, STORE_FILE_BYTES_MAX),
    ).catch(ignoring('ENOENT'))
  }

  async read(
    path: string,
    bytesMax: number = PLACE_FILE_BYTES_MAX,
  ): Promise<Uint8Array | undefined> {
    const data = await this.#readPart(path, { offset: 0, length: bytesMax + 1 })
    if (data === undefined || data.length <= bytesMax) return data
    throw new Error(`${path} has more than ${bytesMax} bytes`)
  }

  #readPart(path: string, { offset, length }: FilePart): Promise<Uint8Array | undefined> {
    return this.#files.call('part', this.#at(path), offset, length).catch(ignoring('ENOENT'))
  }

  async list(path: string): Promise<readonly string[]> {
    const list = (folder: OpenedFolder) => this.#files.call('files', folder.#path)
    return (await this.within(path.split('/'), list).catch(ignoring('ENOENT'))) ?? []
  }

  async create(name: string, data: Uint8Array): Promise<boolean> {
    const unfinished = unfinishedName()
    let hasWon = true
    try {
      const mode = await this.#mode()
      await this.#files.call('mkdir', this.#at(unfinished), mode)
      await this.#put(`${unfinished}/${CONTENT}`, data, mode)
      await this.within([unfinished], (folder) => folder.#sync())
      await this.#files.call('rename', this.#at(unfinished), this.#at(createdFolder(name)))
    } catch (error) {
      await this.#discard(unfinished)
      // File systems report a taken name differently, and a full one fails before the rename.
      if ((await this.read(createdFile(name))) === undefined) throw error
      hasWon = false
    }
    await this.#sync() // the loser too, in case the winner crashed before its sync
    return hasWon
  }

  async write(name: string, data: Uint8Array): Promise<void> {
    const unfinished = unfinishedName()
    try {
      await this.#put(unfinished, data, await this.#mode())
      await this.#files.call('rename', this.#at(unfinished), this.#at(name))
    } catch (error) {
      await this.#discard(unfinished)
      throw error
    }
    await this.#sync()
  }

  /** Removes the file, or an empty directory, at a path of the witness. */
  async remove(path: string): Promise<void> {
    await this.within(folderNamesOf(path), async (folder) => {
      const at = folder.#at(basename(path))
      await folder.#discard(createdFolder(basename(path)))
      await this.#files.call('unlink', at).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'EISDIR') throw error
        return this.#files.call('rmdir', at)
      })
    }).catch(ignoring('ENOENT'))
  }

  #discard(path: string): Promise<void> {
    return this.#files.call('rm', this.#at(path), { recursive: true, force: true })
  }

  #put(path: string, data: Uint8Array, mode: number): Promise<void> {
    return this.#files.call('writeFile', this.#at(path), data, { mode: mode & 0o666, flush: true })
  }

  /**
   * Returns this directory's mode, which new files inherit: the other machine may be another user.
   */
  async #mode(): Promise<number> {
    return (await this.#files.call('fstat', this.#descriptor)).mode & 0o777
  }

  /** Flushes the directory. Some network file systems cannot, and leave that to their server. */
  async #sync(): Promise<void> {
    await this.#files.call('fsync', this.#descriptor).catch(ignoring('EINVAL', 'ENOTSUP'))
  }

  #at(path: string): string {
    return `${this.#path}/${path}`
  }
}
