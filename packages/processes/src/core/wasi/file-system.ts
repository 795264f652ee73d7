import type { ProgramFile } from '../program.ts'
import { fail, FILE_TYPE } from './abi.ts'
import { ByteBuffer } from './byte-buffer.ts'
import { ENTRIES_MAX, ENTRY_BYTES, NAME_BYTES_MAX, SYMLINKS_MAX } from './limits.ts'
import type { HostState, Inode } from './state.ts'

/** The place that a path names. */
export interface Location {
  readonly directory: Inode
  /** The name in that directory. It is `.` if the path ends with `.` or `..`. */
  readonly name: string
  /** What is there, if anything. */
  readonly inode: Inode | undefined
  /** True if the path ends with a slash, and so can only name a directory. */
  readonly hasSlash: boolean
}

export function isDirectory(inode: Inode): boolean {
  return inode.type === FILE_TYPE.directory
}

/** Returns the inode at a location, or fails the call. */
export function existing({ inode, hasSlash }: Location): Inode {
  if (inode === undefined) fail('noent')
  return hasSlash && !isDirectory(inode) ? fail('notdir') : inode
}

/**
 * Yields the regular files beneath a directory in the root, with their relative paths. It follows
 * no symbolic link.
 */
export function* filesIn({ inodes }: HostState, name: string): Generator<Required<ProgramFile>> {
  const [root] = inodes.values()
  const pending = [{ prefix: '', directory: inodes.get(root?.entries.get(name)?.id ?? 0) }]
  for (const { prefix, directory } of pending) {
    for (const [child, { id }] of directory?.entries ?? []) {
      const inode = inodes.get(id)
      if (inode?.type === FILE_TYPE.file) yield { path: prefix + child, bytes: inode.content.bytes }
      else pending.push({ prefix: `${prefix}${child}/`, directory: inode })
    }
  }
}

/** A program's files, in memory. An operation that fails changes nothing. */
export class FileSystem {
  readonly #state: HostState
  readonly #bytesMax: () => number

  /** @param bytesMax - returns what the program's memory leaves of its limit */
  constructor(state: HostState, bytesMax: () => number) {
    this.#state = state
    this.#bytesMax = bytesMax
  }

  /** What the files are charged. */
  get size(): number {
    return this.#state.contentBytes + this.#state.entryCount * ENTRY_BYTES
  }

  /** Creates the root directory with the given files, and returns it. */
  format(files: readonly ProgramFile[]): Inode {
    const root = this.#allocate(FILE_TYPE.directory)
    root.linkCount = 1
    for (const { path, bytes } of files) {
      let inode = root
      const names = namesOf(path)
      for (const [index, name] of names.entries()) {
        const location = this.resolve(inode, name, false)
        const isFile = bytes !== undefined && index === names.length - 1
        inode = location.inode ?? this.create(location, FILE_TYPE[isFile ? 'file' : 'directory'])
        if (!isFile && !isDirectory(inode)) fail('notdir')
      }
      if (bytes === undefined) continue
      if (isDirectory(inode)) fail('isdir')
      this.resize(inode, bytes.length)
      inode.content.bytes.set(bytes)
    }
    return root
  }

  inode(id: number): Inode {
    return this.#state.inodes.get(id) ?? fail('noent')
  }

  /**
   * Resolves a relative path, which must stay beneath its base directory.
   * @param follows - true if a symbolic link at the end is followed too
   */
  resolve(base: Inode, path: string, follows: boolean): Location {
    checkRelative(path)
    const pending = namesOf(path).reverse()
    let hasSlash = path.endsWith('/')
    let directory = base
    let linkCount = 0
    for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
      if (name === '.') continue
      if (name === '..') {
        directory = directory === base ? fail('perm') : this.inode(directory.parentId)
        continue
      }
      const entry = directory.entries.get(name)
      const inode = entry && this.inode(entry.id)
      const isLast = pending.length === 0
      if (inode?.type === FILE_TYPE.symlink && (follows || !isLast)) {
        if (++linkCount > SYMLINKS_MAX) fail('loop')
        const target = new TextDecoder('utf-8', { ignoreBOM: true }).decode(inode.content.bytes)
        hasSlash ||= isLast && target.endsWith('/')
        pending.push(...namesOf(target).reverse())
      } else if (isLast) return { directory, name, inode, hasSlash }
      else directory = existing({ directory, name, inode, hasSlash: true })
    }
    return { directory, name: '.', inode: directory, hasSlash }
  }

  create(location: Location, type: number): Inode {
    this.#checkNewEntry(location, type)
    const inode = this.#allocate(type)
    this.#attach(location, inode)
    return inode
  }

  symlink(location: Location, target: string): void {
    checkRelative(target)
    const bytes = new TextEncoder().encode(target)
    this.#checkRoom(ENTRY_BYTES + bytes.length)
    const inode = this.create(location, FILE_TYPE.symlink)
    this.resize(inode, bytes.length)
    inode.content.bytes.set(bytes)
  }

  link(location: Location, inode: Inode): void {
    if (isDirectory(inode)) fail('perm')
    this.#checkNewEntry(location, inode.type)
    this.#attach(location, inode)
  }

  /** Removes an entry, which must be an empty directory or no directory, as the caller says. */
  remove(location: Location, expectsDirectory: boolean): void {
    const inode = existing(location)
    if (isDirectory(inode) !== expectsDirectory) fail(expectsDirectory ? 'notdir' : 'isdir')
    if (location.name === '.') fail('inval')
    if (inode.entries.size > 0) fail('notempty')
    this.#detach(location, inode)
  }

  rename({ from, to }: { readonly from: Location; readonly to: Location }): void {
    const inode = existing(from)
    if (from.name === '.' || to.name === '.') fail('inval')
    if (to.hasSlash && !isDirectory(inode)) fail('notdir')
    if (to.inode === inode) return
    checkName(to)
    for (
      let above = to.directory;
      above.parentId !== above.id;
      above = this.inode(above.parentId)
    ) {
      if (above === inode) fail('inval')
    }
    if (to.inode !== undefined) this.remove(to, isDirectory(inode))
    this.#attach(to, inode)
    this.#detach(from, inode)
  }

  /** Sets a file's size, and marks it as modified. */
  resize(inode: Inode, size: number): void {
    const growth = size - inode.content.size
    this.#checkRoom(growth)
    inode.content.resize(size)
    this.#state.contentBytes += growth
    this.#touch(inode)
  }

  /** Frees an inode if it has neither a name nor a descriptor. */
  release(inode: Inode): void {
    if (inode.linkCount + inode.openCount > 0) return
    this.#state.contentBytes -= inode.content.size
    this.#state.inodes.delete(inode.id)
  }

  #checkRoom(bytes: number): void {
    if (this.size + bytes > this.#bytesMax()) fail('nospc')
  }

  #checkNewEntry(location: Location, type: number): void {
    if (location.inode !== undefined) {
      existing(location)
      fail('exist')
    }
    if (location.hasSlash && type !== FILE_TYPE.directory) fail('noent')
    checkName(location)
    if (this.#state.entryCount >= ENTRIES_MAX) fail('nospc')
    this.#checkRoom(ENTRY_BYTES)
  }

  #allocate(type: number): Inode {
    const id = ++this.#state.lastSerial
    const { nowNs, inodes } = this.#state
    const inode: Inode = {
      id,
      type,
      linkCount: 0,
      openCount: 0,
      parentId: id,
      accessedNs: nowNs,
      modifiedNs: nowNs,
      changedNs: nowNs,
      content: new ByteBuffer(),
      entries: new Map(),
    }
    inodes.set(id, inode)
    return inode
  }

  #attach({ directory, name }: Location, inode: Inode): void {
    // A substring would keep its whole path in the heap, so the name is copied.
    directory.entries.set([...name].join(''), { id: inode.id, cookie: ++this.#state.lastSerial })
    this.#state.entryCount++
    inode.linkCount++
    inode.changedNs = this.#state.nowNs
    if (isDirectory(inode)) inode.parentId = directory.id
    this.#touch(directory)
  }

  #detach({ directory, name }: Location, inode: Inode): void {
    directory.entries.delete(name)
    this.#state.entryCount--
    inode.linkCount--
    inode.changedNs = this.#state.nowNs
    this.#touch(directory)
    this.release(inode)
  }

  #touch(inode: Inode): void {
    inode.modifiedNs = inode.changedNs = this.#state.nowNs
  }
}

function namesOf(path: string): string[] {
  return path.split('/').filter((name) => name !== '')
}

function checkRelative(path: string): void {
  if (path === '') fail('noent')
  if (path.startsWith('/')) fail('perm')
}

/** Checks that a name can be added: it is short enough, and its directory was not removed. */
function checkName({ directory, name }: Location): void {
  if (directory.linkCount === 0) fail('noent')
  if (new TextEncoder().encode(name).length > NAME_BYTES_MAX) fail('nametoolong')
}
