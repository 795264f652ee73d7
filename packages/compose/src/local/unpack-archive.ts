/**
 * Unpacks an archive from a guest on this machine. The archive is not trusted: whatever it holds,
 * nothing outside the target is written or linked, and no symlink is followed.
 */
import { randomUUID } from 'node:crypto'
import * as fs from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { encodePath, type TarEntry, type TarPart, TarReader } from '@mycelium/images'
import { planCopy } from '../core/data/copy-plan.ts'
import { DataRefusedError } from '../errors.ts'

export interface UnpackInit {
  /** The local path, as the user gave it. */
  readonly destination: string
  /** The name of the source, as in `CopySource`. The name in the archive is ignored. */
  readonly sourceName: string
  readonly warn: (line: string) => void
}

type Described = Extract<TarPart, { type: 'entry' }>

/** The set-user-ID and set-group-ID bits, with which a guest could plant a privileged program. */
const SET_ID_BITS = 0o6000

const raw = (path: string): Buffer => Buffer.from(encodePath(path))
const kindOf = (found: fs.Stats | undefined): 'file' | 'directory' | undefined =>
  found && (found.isDirectory() ? 'directory' : 'file')

/** The I/O is synchronous, since each small file takes seven calls and nothing else has to run. */
export class ArchiveUnpacker implements Disposable {
  readonly #init: UnpackInit
  readonly #reader = new TarReader()
  /** The path of the archive's first entry on this machine. */
  #root: string | undefined
  /**
   * The directories above the current entry. Each is a real directory, and gets its owner and mode
   * when it is left. The user's own directory has no `part`, and keeps them.
   */
  readonly #open: { readonly path: string; readonly part?: Described }[] = []
  /** The file that is being written. It has a temporary name until it is complete. */
  #file: { fd: number; temporary: string; path: string; part: Described } | undefined
  #lacksOwners = false

  constructor(init: UnpackInit) {
    this.#init = init
  }

  /** True once something may have been written. */
  get hasBegun(): boolean {
    return this.#root !== undefined
  }

  /** True once the end of the archive has been read. */
  get isEnded(): boolean {
    return this.#reader.isEnded
  }

  push(chunk: Uint8Array): void {
    for (const part of this.#reader.push(chunk)) {
      if (part.type === 'entry') this.#add(part)
      else if (this.#file) {
        for (let done = 0; done < part.bytes.length;) {
          const rest = part.bytes.subarray(done)
          done += fs.writeSync(this.#file.fd, rest, 0, rest.length, part.at + done)
        }
      }
    }
  }

  /** Completes the last file and the directories. Call it when the archive has ended. */
  finish(): void {
    this.#finishFile()
    while (this.#open.length > 0) this.#leave()
    if (this.#lacksOwners) {
      this.#init.warn(
        'the files belong to you, because only root can keep their owners. ' +
          'To keep them in a tar archive, give - as the destination',
      )
    }
  }

  /** Removes an incomplete file. */
  [Symbol.dispose](): void {
    if (!this.#file) return
    fs.closeSync(this.#file.fd)
    fs.rmSync(raw(this.#file.temporary), { force: true })
    this.#file = undefined
  }

  #add(part: Described): void {
    const { entry } = part
    this.#finishFile()
    const isFirst = this.#root === undefined
    this.#root ??= this.#findRoot(entry)
    const path = this.#pathOf(entry.path)
    if (isFirst !== (path === this.#root)) throw unsafe(entry.path)
    if (!isFirst) {
      while (this.#open.length > 0 && this.#open.at(-1)?.path !== dirname(path)) this.#leave()
      if (this.#open.length === 0) throw unsafe(entry.path)
    }
    const there = kindOf(fs.lstatSync(raw(path), { throwIfNoEntry: false }))
    if (there && (there === 'directory') !== (entry.type === 'directory')) {
      const other = there === 'file' ? 'directory' : 'file'
      throw new Error(`${path} is a ${there}, and is not replaced with a ${other}`)
    }
    if (entry.type !== 'directory') this.#addFile(path, part)
    else if (isFirst && there && this.#init.sourceName === '.') this.#open.push({ path })
    else {
      if (there) fs.chmodSync(raw(path), 0o700)
      else fs.mkdirSync(raw(path), 0o700)
      this.#open.push({ path, part })
    }
  }

  #addFile(path: string, part: Described): void {
    const { type, target } = part.entry
    const temporary = join(dirname(path), `.mycelium-${randomUUID()}.part`)
    if (type === 'file') {
      this.#file = { fd: fs.openSync(raw(temporary), 'wx', 0o600), temporary, path, part }
      return
    }
    if (type === 'symlink') {
      fs.symlinkSync(raw(target), raw(temporary))
      this.#setOwnerAndTime(temporary, part)
    } else if (type === 'hardlink') {
      const original = this.#pathOf(target)
      const directory = raw(dirname(original))
      if (!fs.realpathSync.native(directory, 'buffer').equals(directory)) throw unsafe(target)
      fs.linkSync(raw(original), raw(temporary))
    } else return this.#init.warn(`${path} is a pipe or a device, and is not copied`)
    fs.renameSync(raw(temporary), raw(path))
  }

  #finishFile(): void {
    if (!this.#file) return
    const { fd, temporary, path, part } = this.#file
    const { mode, bytes, storedBytes } = part.entry
    if (storedBytes !== undefined) fs.ftruncateSync(fd, bytes)
    fs.fchmodSync(fd, mode & ~SET_ID_BITS)
    if (mode & SET_ID_BITS) this.#init.warn(`${path} loses its set-user-ID or set-group-ID bit`)
    this.#setOwnerAndTime(temporary, part)
    fs.renameSync(raw(temporary), raw(path))
    this.#file = undefined
    fs.closeSync(fd)
  }

  #leave(): void {
    const { path = '', part } = this.#open.pop() ?? {}
    if (!part) return
    fs.chmodSync(raw(path), part.entry.mode)
    this.#setOwnerAndTime(path, part)
  }

  #setOwnerAndTime(path: string, { entry, mtime }: Described): void {
    const time = new Date(mtime * 1_000)
    fs.lutimesSync(raw(path), time, time)
    try {
      fs.lchownSync(raw(path), entry.uid, entry.gid)
    } catch (error) {
      // A user namespace reports an owner that it does not map as invalid.
      if (!/^(?:EPERM|EINVAL|ENOTSUP)$/.test((error as NodeJS.ErrnoException).code ?? ''))
        throw error
      this.#lacksOwners = true
    }
  }

  #findRoot({ type }: TarEntry): string {
    const { destination, sourceName: name } = this.#init
    const source = { kind: type === 'directory' ? type : 'file', name } as const
    const kind = kindOf(fs.statSync(destination, { throwIfNoEntry: false }))
    const isInto = planCopy(source, { path: destination, kind }) === 'into'
    if (kind) return join(fs.realpathSync.native(destination), isInto ? name : '')
    const parent = dirname(destination)
    if (!fs.existsSync(parent))
      throw new DataRefusedError(`the directory ${parent} does not exist`, { remedy: 'create it' })
    return join(fs.realpathSync.native(parent), basename(destination))
  }

  /** Maps a path in the archive, whose first segment stands for the source, to a local one. */
  #pathOf(archived: string): string {
    const segments = archived.split('/').slice(1)
    if (segments.includes('..')) throw unsafe(archived)
    return join(this.#root ?? '', ...segments)
  }
}

function unsafe(path: string): Error {
  return new Error(`the guest sent ${JSON.stringify(path)}, which is outside the copied directory`)
}
