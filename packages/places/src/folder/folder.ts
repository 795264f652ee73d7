import { readFile } from 'node:fs/promises'
import { basename } from 'node:path/posix'
import {
  PlaceChangedError,
  PlaceDeniedError,
  PlaceFullError,
  PlaceUnavailableError,
} from '@mycelium/interface'
import type { PlaceFile } from '@mycelium/interface'
import { PROCESSES_MAX } from '../constants.ts'
import { serverOf } from '../core/mounts.ts'
import { checkKnown } from '../known-files.ts'
import { createdFile, folderNamesOf } from '../layout.ts'
import { isOwnHost } from '../own-host.ts'
import type { Backend, FilePart } from '../types.ts'
import { FileProcess } from './file-process.ts'
import { OpenedFolder } from './opened-folder.ts'

/** A witness in a local, usually network-mounted, directory. Each call reopens the directory. */
export class Folder implements Backend {
  readonly #url: string
  readonly #folder: string
  #processes: FileProcess[] = []

  constructor({ url, folder }: { readonly url: string; readonly folder: string }) {
    this.#url = url
    this.#folder = folder
  }

  create(file: PlaceFile, beside: readonly PlaceFile[], signal: AbortSignal): Promise<boolean> {
    const { path, data } = file
    const [first] = beside
    let isOpened = false
    const create = async (folder: OpenedFolder): Promise<boolean> => {
      isOpened = true
      await checkKnown(this.#url, beside, (known) => folder.read(createdFile(basename(known))))
      return folder.create(basename(path), data)
    }
    return this.#opened(signal, (root) => {
      if (first === undefined) return root.making(folderNamesOf(path), create)
      return root.within(folderNamesOf(path), create).catch((cause: NodeJS.ErrnoException) => {
        const isMissing = !isOpened && cause.code === 'ENOENT'
        throw isMissing ? new PlaceChangedError(this.#url, first.path, { cause }) : cause
      })
    })
  }

  read(path: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#opened(signal, (root) => root.find(path))
  }

  write({ path, data }: PlaceFile, signal: AbortSignal): Promise<void> {
    return this.#opened(signal, (root) =>
      root.making(folderNamesOf(path), (folder) => folder.write(basename(path), data)),
    )
  }

  remove(path: string, signal: AbortSignal): Promise<void> {
    return this.#opened(signal, (root) => root.remove(path))
  }

  readLarge(
    path: string,
    part: FilePart | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    return this.#opened(signal, (root) => root.findLarge(path, part))
  }

  writeAtomically(file: PlaceFile, signal: AbortSignal): Promise<void> {
    return this.write(file, signal)
  }

  list(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    return this.#opened(signal, (root) => root.list(folder))
  }

  async isServedHere(signal: AbortSignal): Promise<boolean> {
    const path = await this.#opened(signal, (root) => root.realPath())
    const server = serverOf({ path, mountinfo: await readFile('/proc/self/mountinfo', 'utf8') })
    return server.kind === 'host' ? isOwnHost(server.host) : server.kind === 'local'
  }

  close(): void {
    for (const files of this.#processes) files.kill()
  }

  async #opened<T>(signal: AbortSignal, use: (root: OpenedFolder) => Promise<T>): Promise<T> {
    const files = this.#process()
    const kill = (): void => files.kill()
    signal.addEventListener('abort', kill)
    try {
      return await OpenedFolder.during(files, this.#folder, use)
    } catch (error) {
      throw this.#explained(error as NodeJS.ErrnoException)
    } finally {
      signal.removeEventListener('abort', kill)
    }
  }

  #process(): FileProcess {
    const last = this.#processes.at(-1)
    if (last?.takesCalls) return last
    this.#processes = this.#processes.filter(({ exists }) => exists)
    if (this.#processes.length >= PROCESSES_MAX) throw new Error('its mount hangs')
    const files = new FileProcess()
    this.#processes.push(files)
    return files
  }

  #explained(cause: NodeJS.ErrnoException): Error {
    const url = this.#url
    switch (cause.code ?? '') {
      case 'ENOENT':
      case 'ENOTDIR':
        return new PlaceUnavailableError(url, 'there is no such directory', { cause })
      case 'EACCES':
      case 'EPERM':
        return new PlaceDeniedError(url, 'this user has no permission', { cause })
      case 'EROFS':
        return new PlaceDeniedError(url, 'it is read-only for this process', { cause })
      case 'ENOSPC':
      case 'EDQUOT':
        return new PlaceFullError(url, { cause })
      default:
        return cause
    }
  }
}
