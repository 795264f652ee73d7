import { FIRST_CONNECTION, STDIN } from '../../constants.ts'
import { fail, FILE_TYPE } from './abi.ts'
import { type FileSystem, isDirectory } from './file-system.ts'
import { DESCRIPTORS_MAX } from './limits.ts'
import { type Descriptor, type HostState, type Inode, TARGET } from './state.ts'
import type { Streams } from './streams.ts'

/** Fails the call unless a descriptor has all the given rights. */
export function checkRights(descriptor: Descriptor, rights: number): void {
  if ((descriptor.rights & rights) !== rights) fail('notcapable')
}

/** A program's table of file descriptors. */
export class Descriptors {
  readonly #table: Map<number, Descriptor>
  readonly #files: FileSystem
  readonly #streams: Streams
  readonly #hasTerminal: boolean

  constructor(state: HostState, files: FileSystem, streams: Streams, hasTerminal: boolean) {
    this.#hasTerminal = hasTerminal
    this.#table = state.descriptors
    this.#files = files
    this.#streams = streams
  }

  get(fd: number, rights = 0): Descriptor {
    const descriptor = this.#table.get(fd) ?? fail('badf')
    checkRights(descriptor, rights)
    return descriptor
  }

  inodeOf({ target, id }: Descriptor): Inode | undefined {
    return target === TARGET.inode || target === TARGET.preopen ? this.#files.inode(id) : undefined
  }

  /**
   * Returns the WASI file type. The standard outputs of a process are terminals, so that the C
   * library flushes each line. The standard input is none, so that programs print no prompts.
   */
  typeOf(descriptor: Descriptor): number {
    const { target, id } = descriptor
    if (target === TARGET.stream && id < FIRST_CONNECTION) {
      return id === STDIN || !this.#hasTerminal ? FILE_TYPE.unknown : FILE_TYPE.terminal
    }
    return this.inodeOf(descriptor)?.type ?? FILE_TYPE.socket
  }

  file(fd: number, rights: number): Inode {
    const descriptor = this.get(fd)
    const inode = this.inodeOf(descriptor) ?? fail('spipe')
    if (isDirectory(inode)) fail('isdir')
    checkRights(descriptor, rights)
    return inode
  }

  directory(fd: number, rights: number): Inode {
    const descriptor = this.get(fd)
    const inode = this.inodeOf(descriptor)
    if (inode === undefined || !isDirectory(inode)) fail('notdir')
    checkRights(descriptor, rights)
    return inode
  }

  /** Fails the call if the table is full. */
  checkRoom(): void {
    if (this.#table.size >= DESCRIPTORS_MAX) fail('mfile')
  }

  /** Adds a descriptor with the lowest free number, and returns that. */
  add(init: Pick<Descriptor, 'target' | 'id' | 'rights'> & Partial<Descriptor>): number {
    const descriptor = { flags: 0, inheritedRights: 0, position: 0, ...init }
    let fd = 0
    while (this.#table.has(fd)) fd++
    this.#table.set(fd, descriptor)
    const inode = this.inodeOf(descriptor)
    if (inode !== undefined) inode.openCount++
    return fd
  }

  close(fd: number): void {
    const descriptor = this.get(fd)
    const inode = this.inodeOf(descriptor)
    this.#table.delete(fd)
    if (inode !== undefined) {
      inode.openCount--
      this.#files.release(inode)
    } else if (descriptor.target === TARGET.listener) this.#streams.stopListening()
    else this.#streams.close(this.#streams.get(descriptor.id))
  }

  renumber({ from, to }: { readonly from: number; readonly to: number }): void {
    const descriptor = this.get(from)
    if (from === to) return
    this.close(to)
    this.#table.delete(from)
    this.#table.set(to, descriptor)
  }
}
