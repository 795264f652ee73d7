import { concatBytes } from '@mycelium/interface/bytes'
import { encodePath } from './file-name.ts'
import { type FolderNode, type TreeNode, walkTree } from './file-tree.ts'
import { quoted, Refusal } from './refusal.ts'

/** An entry of a cpio archive. `mode` holds only the permission bits. */
export type CpioEntry =
  | { readonly type: 'directory'; readonly path: string; readonly mode: number }
  | {
      readonly type: 'file'
      readonly path: string
      readonly mode: number
      readonly content: Uint8Array
    }
  | { readonly type: 'symlink'; readonly path: string; readonly target: string }
  | {
      readonly type: 'character-device'
      readonly path: string
      readonly mode: number
      readonly major: number
      readonly minor: number
    }

/** The archive's "newc" format states sizes in 8 hexadecimal digits. */
const CPIO_FILE_BYTES_MAX = 0xffff_ffff
/** PATH_MAX of Linux without its final zero. */
export const CPIO_PATH_BYTES_MAX = 4_095

/** The file type bits of a mode; see inode(7). */
export const TYPE_BITS = {
  directory: 0o040_000,
  file: 0o100_000,
  symlink: 0o120_000,
  'character-device': 0o020_000,
  'block-device': 0o060_000,
  pipe: 0o010_000,
} as const

/**
 * Writes a cpio archive in the "newc" format of an initramfs
 * (Documentation/driver-api/early-userspace/buffer-format.rst). All owners are root and all times
 * are 0, so the output is reproducible. Parents must precede their children.
 *
 * @throws {RangeError} if a path is empty, absolute, longer than {@link CPIO_PATH_BYTES_MAX} or
 * duplicated
 */
export function writeCpio(entries: readonly CpioEntry[]): Uint8Array {
  return concatBytes([...cpioEntries(entries), cpioTrailer()])
}

/** Returns the records of {@link writeCpio} without the trailer, so that more can follow. */
export function cpioEntries(entries: readonly CpioEntry[]): Uint8Array[] {
  const seen = new Set<string>()
  return entries.flatMap((entry, index) => {
    if (seen.has(entry.path)) throw new RangeError(`entries name ${entry.path} twice`)
    seen.add(entry.path)
    return writeEntry(entry, index + 1)
  })
}

/** A reference to a file's content, which the caller stores. */
export interface KeptContent {
  readonly content: number
  readonly bytes: number
}

/**
 * Yields the records of a tree, without its root and without the trailer.
 *
 * @param path - the path of the root in the archive
 * @param inode - the first unused inode number
 * @throws {Refusal} if a file is too large for the format
 */
export function* cpioTree(
  root: FolderNode,
  path: string,
  inode: number,
): Generator<Uint8Array | KeptContent> {
  const links = countLinks(root)
  const inodes = new Map<TreeNode, number>()
  for (const { path: below, node } of walkTree(root)) {
    if (node.type === 'file' && node.bytes > CPIO_FILE_BYTES_MAX) {
      throw new Refusal(`${quoted(below)} has 4 GiB or more, so its files need a disk`)
    }
    const known = inodes.get(node)
    const own = known ?? inode + inodes.size
    inodes.set(node, own)
    yield* treeRecord({
      path: `${path}/${below}`,
      node,
      inode: own,
      links: links.get(node) ?? 2,
      isWritten: known !== undefined,
    })
  }
}

/** Counts the hard links of each file. */
export function countLinks(root: FolderNode): ReadonlyMap<TreeNode, number> {
  const links = new Map<TreeNode, number>()
  for (const { node } of walkTree(root)) {
    if (node.type !== 'directory') links.set(node, (links.get(node) ?? 0) + 1)
  }
  return links
}

/** Returns the trailer, without which the kernel treats an archive as truncated. */
export function cpioTrailer(): Uint8Array {
  return concatBytes(record('TRAILER!!!', { inode: 0, mode: 0, links: 1 }, EMPTY))
}

interface TreeRecord {
  readonly path: string
  readonly node: TreeNode
  readonly inode: number
  readonly links: number
  /** True for a further hard link. The content is stored only with the first name. */
  readonly isWritten: boolean
}

function* treeRecord(one: TreeRecord): Generator<Uint8Array | KeptContent> {
  const { path, node, isWritten } = one
  const fields = { ...one, ...node, mode: TYPE_BITS[node.type] | node.mode }
  if (node.type === 'symlink') yield* record(path, fields, encodePath(node.target))
  else if (node.type !== 'file' || isWritten) yield* record(path, fields, EMPTY)
  else {
    yield* head(path, fields, node.bytes)
    yield { content: node.content, bytes: node.bytes }
    yield padding(node.bytes)
  }
}

interface Fields {
  readonly inode: number
  readonly mode: number
  readonly links: number
  readonly uid?: number
  readonly gid?: number
  readonly major?: number
  readonly minor?: number
}

const EMPTY: Uint8Array = new Uint8Array()

function writeEntry(entry: CpioEntry, inode: number): Uint8Array[] {
  const type = TYPE_BITS[entry.type]
  const plain = { inode, links: entry.type === 'directory' ? 2 : 1 }
  switch (entry.type) {
    case 'directory':
      return record(entry.path, { ...plain, mode: type | entry.mode }, EMPTY)
    case 'file':
      return record(entry.path, { ...plain, mode: type | entry.mode }, entry.content)
    case 'symlink':
      return record(entry.path, { ...plain, mode: type | 0o777 }, encodePath(entry.target))
    case 'character-device': {
      const { major, minor } = entry
      return record(entry.path, { ...plain, mode: type | entry.mode, major, minor }, EMPTY)
    }
  }
}

/** Returns a record: the header, the zero-terminated name and the content, padded to 4 bytes. */
function record(path: string, fields: Fields, content: Uint8Array): Uint8Array[] {
  return [...head(path, fields, content.length), content, padding(content.length)]
}

function head(path: string, fields: Fields, bytes: number): Uint8Array[] {
  if (path === '' || path.startsWith('/')) {
    throw new RangeError(`path must be relative and not empty, got ${JSON.stringify(path)}`)
  }
  const name = encodePath(`${path}\0`)
  if (name.length - 1 > CPIO_PATH_BYTES_MAX) {
    throw new RangeError(
      `path must have at most ${CPIO_PATH_BYTES_MAX} bytes, ` + `got ${name.length - 1}`,
    )
  }
  if (bytes > CPIO_FILE_BYTES_MAX) {
    throw new RangeError(
      `content of ${path} must have at most ${CPIO_FILE_BYTES_MAX} bytes, got ${bytes}`,
    )
  }
  const { inode, mode, uid = 0, gid = 0, links, major = 0, minor = 0 } = fields
  const numbers = [inode, mode, uid, gid, links, 0, bytes, 0, 0, major, minor, name.length, 0]
  const header = encodePath(`070701${numbers.map(hex).join('')}`)
  return [header, name, padding(header.length + name.length)]
}

function hex(value: number): string {
  return value.toString(16).padStart(8, '0')
}

function padding(length: number): Uint8Array {
  return new Uint8Array((4 - (length % 4)) % 4)
}
