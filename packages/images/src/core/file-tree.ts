/**
 * An in-memory model of an image's file system, built from its layers. Paths are resolved only
 * within this tree, so hostile names never reach this machine's file system.
 */
import { encodePath } from './file-name.ts'
import { quoted, Refusal } from './refusal.ts'
import type { SpecialType, TarEntry } from './tar.ts'

interface Owned {
  readonly mode: number
  readonly uid: number
  readonly gid: number
}

export interface FileNode extends Owned {
  readonly type: 'file'
  /** The caller's id for the content. */
  readonly content: number
  readonly bytes: number
}

export interface LinkNode extends Owned {
  readonly type: 'symlink'
  readonly target: string
}

export interface SpecialNode extends Owned {
  readonly type: SpecialType
  readonly major: number
  readonly minor: number
}

export interface FolderNode extends Owned {
  readonly type: 'directory'
  readonly children: ReadonlyMap<string, TreeNode>
}

/** A node of the tree. Hard links to one file share the same object. */
export type TreeNode = FileNode | LinkNode | SpecialNode | FolderNode

/** The limits of one tree. */
export interface TreeLimits {
  readonly entriesMax: number
}

/** Ten times the entries of a large image. A tree of this size uses about 500 MB of memory. */
export const TREE_ENTRIES_MAX = 1_000_000
/** NAME_MAX and PATH_MAX of Linux, without the final zero. */
export const NAME_BYTES_MAX = 255
export const PATH_BYTES_MAX = 4_095
/** The maximum number of symlinks followed in one path, as in Linux. */
const LINKS_MAX = 40
/** The maximum directory depth. Deeper nesting would not fit into any useful path. */
export const DEPTH_MAX = 512

/** The maximum uid, gid and device number. */
const NUMBER_MAX = 0xffff_ffff

const WHITEOUT = '.wh.'
/** The whiteout that hides everything that lower layers have in its directory. */
const OPAQUE = '.wh..wh..opq'

/** A node and the layer that set it last. */
interface Slot {
  node: Exclude<TreeNode, FolderNode> | Folder
  layer: number
}

interface Folder extends Owned {
  readonly type: 'directory'
  readonly slots: Map<string, Slot>
}

const ROOT_FOLDER = { type: 'directory', mode: 0o755, uid: 0, gid: 0 } as const

/** Applies the tar entries of an image's layers, including whiteouts, to a tree. */
export class FileTree {
  readonly #root: Slot = { node: { ...ROOT_FOLDER, slots: new Map() }, layer: 0 }
  readonly #entriesMax: number
  #entries = 0
  #layer = 0

  constructor({ entriesMax }: TreeLimits = { entriesMax: TREE_ENTRIES_MAX }) {
    this.#entriesMax = entriesMax
  }

  /** Starts the next layer. Its whiteouts hide only entries of earlier layers. */
  beginLayer(): void {
    this.#layer++
  }

  /**
   * Adds an entry.
   * @param content - the caller's id for a file's content
   * @throws {Refusal} if no file system could hold the entry
   */
  add(entry: TarEntry, content: number): void {
    if (++this.#entries > this.#entriesMax) {
      throw new Refusal(`it has more than ${this.#entriesMax} entries`)
    }
    checkEntry(entry)
    const names = splitPath(entry.path)
    const name = names.pop()
    if (name === undefined) {
      if (entry.type !== 'directory') throw new Refusal('its root is not a directory')
      this.#root.node = {
        ...ownedBy(entry),
        type: 'directory',
        slots: folderOf(this.#root).slots,
      }
      return
    }
    // Old tools kept their own files in such directories.
    if (names.some((one) => one.startsWith(WHITEOUT))) return
    const parent = this.#find(names, entry.path, 'make')
    if (parent?.type !== 'directory')
      throw new Refusal(`${quoted(entry.path)} is not in a directory`)
    if (name.startsWith(WHITEOUT)) this.#hide(parent, name)
    else this.#set(parent, name, this.#nodeOf(entry, content))
  }

  /**
   * Creates a directory and its parents.
   * @throws {Refusal} if the path leads to a file
   */
  makeFolder(path: string): void {
    const node = this.#find(splitPath(path), path, 'make')
    if (node?.type !== 'directory') throw new Refusal(`${quoted(path)} is not a directory`)
  }

  /** Returns the regular file at a path, following symlinks. */
  file(path: string): FileNode | undefined {
    const node = this.#find(splitPath(path), path)
    return node?.type === 'file' ? node : undefined
  }

  /** Returns a snapshot of the tree. */
  root(): FolderNode {
    return freeze(folderOf(this.#root))
  }

  #nodeOf(entry: TarEntry, content: number): Slot['node'] {
    const owned = ownedBy(entry)
    switch (entry.type) {
      case 'file':
        return { ...owned, type: 'file', content, bytes: entry.bytes }
      case 'directory':
        return { ...owned, type: 'directory', slots: new Map() }
      case 'symlink':
        return { ...owned, type: 'symlink', target: entry.target }
      case 'character-device':
      case 'block-device':
      case 'pipe':
        return { ...owned, type: entry.type, major: entry.major ?? 0, minor: entry.minor ?? 0 }
      case 'hardlink': {
        const names = splitPath(entry.target)
        const name = names.pop() ?? ''
        const parent = this.#find(names, entry.target)
        const found = parent?.type === 'directory' && parent.slots.get(name)?.node
        if (found && found.type !== 'directory') return found
        throw new Refusal(
          `${quoted(entry.path)} is a link to ${quoted(entry.target)}, which is not a file`,
        )
      }
      case 'other':
        throw new Refusal(`${quoted(entry.path)} is of a type that no layer has`)
    }
  }

  #set(parent: Folder, name: string, node: Slot['node']): void {
    const old = parent.slots.get(name)?.node
    // A directory that is listed again keeps its contents.
    const isSame = node.type === 'directory' && old?.type === 'directory'
    const set = isSame ? { ...node, slots: old.slots } : node
    parent.slots.set(name, { node: set, layer: this.#layer })
  }

  #hide(parent: Folder, name: string): void {
    if (name === OPAQUE) {
      for (const one of parent.slots.keys()) this.#hideLower(parent, one)
      return
    }
    const hidden = name.slice(WHITEOUT.length)
    // These are metadata markers of old tools.
    if (hidden.startsWith(WHITEOUT)) return
    if (hidden === '' || hidden === '.' || hidden === '..') {
      throw new Refusal(`${quoted(name)} hides no file`)
    }
    this.#hideLower(parent, hidden)
  }

  /**
   * Removes what lower layers put there. The current layer's entries stay, whatever their order.
   */
  #hideLower(parent: Folder, name: string): void {
    const slot = parent.slots.get(name)
    if (!slot) return
    if (slot.node.type === 'directory') {
      for (const one of slot.node.slots.keys()) this.#hideLower(slot.node, one)
      if (slot.node.slots.size > 0) return
    }
    if (slot.layer < this.#layer) parent.slots.delete(name)
  }

  /**
   * Resolves a path as the guest will: absolute symlinks start at the root of the tree, and the
   * parent of the root is the root.
   *
   * @param missing - whether to create missing directories, which an archive need not list
   * @returns the node at the path, if any
   */
  #find(
    names: readonly string[],
    path: string,
    missing: 'make' | 'leave' = 'leave',
  ): Slot['node'] | undefined {
    const root = folderOf(this.#root)
    const way: Folder[] = []
    const ahead = names.toReversed()
    let links = 0
    for (let name = ahead.pop(); name !== undefined; name = ahead.pop()) {
      if (name === '..') {
        way.pop()
        continue
      }
      const here = way.at(-1) ?? root
      // A symlink may point to a whiteout name, which must not become a directory.
      if (missing === 'make' && !here.slots.has(name) && !name.startsWith(WHITEOUT)) {
        here.slots.set(name, { node: { ...ROOT_FOLDER, slots: new Map() }, layer: this.#layer })
      }
      const next = here.slots.get(name)?.node
      if (next?.type === 'directory') way.push(next)
      else if (next?.type === 'symlink') {
        if (++links > LINKS_MAX) throw new Refusal(`${quoted(path)} has a symlink loop`)
        if (next.target.startsWith('/')) way.length = 0
        ahead.push(...partsOf(next.target).reverse())
      } else return ahead.length === 0 ? next : undefined
      if (way.length >= DEPTH_MAX) throw new Refusal(`${quoted(path)} is nested too deeply`)
    }
    return way.at(-1) ?? root
  }
}

/**
 * Yields all nodes except the root, parents first.
 *
 * @throws {Refusal} if a path is too long for Linux
 */
export function* walkTree(
  folder: FolderNode,
  above = '',
): Generator<{ readonly path: string; readonly node: TreeNode }> {
  for (const [name, node] of folder.children) {
    const path = above === '' ? name : `${above}/${name}`
    checkText(path)
    yield { path, node }
    if (node.type === 'directory') yield* walkTree(node, path)
  }
}

function folderOf({ node }: Slot): Folder {
  if (node.type !== 'directory') throw new TypeError('the root is a folder')
  return node
}

function ownedBy({ mode, uid, gid }: TarEntry): Owned {
  return { mode, uid, gid }
}

/**
 * Splits a path, which is always taken from the root. `..` removes the previous name even if that
 * is a symlink, as in Docker and containerd.
 *
 * @throws {Refusal} if the path is invalid
 */
function splitPath(path: string): string[] {
  checkText(path)
  const names: string[] = []
  for (const name of partsOf(path)) {
    if (name === '..') names.pop()
    else names.push(name)
  }
  if (names.some((name) => encodePath(name).length > NAME_BYTES_MAX)) {
    throw new Refusal(`${quoted(path)} has a name of more than ${NAME_BYTES_MAX} bytes`)
  }
  return names
}

function checkEntry({ path, type, target, uid, gid, major = 0, minor = 0 }: TarEntry): void {
  if (Math.max(uid, gid, major, minor) > NUMBER_MAX) {
    throw new Refusal(`${quoted(path)} has an owner or a device number beyond 32 bits`)
  }
  if (type !== 'symlink') return
  checkText(target)
  if (target === '') throw new Refusal(`${quoted(path)} is a link to nothing`)
}

function partsOf(path: string): string[] {
  return path.split('/').filter((name) => name !== '' && name !== '.')
}

function checkText(path: string): void {
  if (path.includes('\0')) throw new Refusal(`${quoted(path)} has a zero`)
  if (encodePath(path).length > PATH_BYTES_MAX) {
    throw new Refusal(`${quoted(path)} has more than ${PATH_BYTES_MAX} bytes`)
  }
}

function freeze({ slots, ...folder }: Folder): FolderNode {
  const children = new Map<string, TreeNode>()
  for (const [name, { node }] of slots) {
    children.set(name, node.type === 'directory' ? freeze(node) : node)
  }
  return { ...folder, children }
}
