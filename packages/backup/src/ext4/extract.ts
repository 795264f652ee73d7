/**
 * Copies files out of ext4. Each local path is created exclusively, below directories that this
 * code has just created in a private one, so nothing is overwritten and no link is followed.
 */
import { chmod, lchown, link, lutimes, mkdir, open, symlink } from 'node:fs/promises'
import { createAtomically, writeSparse } from '../new-path.ts'
import type { ExtractResult, ReadOptions } from '../types.ts'
import { checkEntryCount, printable, readDirectory, readLink } from './directory.ts'
import type { Inode } from './inode.ts'
import type { Reader } from './reader.ts'
import { expectSound } from './superblock.ts'

/** The longest path that Linux takes. */
const PATH_BYTES_MAX = 4_095
/** The permissions and the sticky bit, without setuid and setgid. */
const MODE_MASK = 0o1777

/** Something to create. Paths are Latin-1, and empty for the top or else begin with a slash. */
interface Item {
  readonly path: string
  readonly inode: Inode
  /** The earlier path of which this one is a hard link. */
  readonly original?: string | undefined
}

/** @param source - an inode, and its path as it is printed */
export async function extract(
  reader: Reader,
  source: { readonly path: string; readonly inode: Inode },
  destination: string,
  { onProgress, signal }: ReadOptions,
): Promise<ExtractResult> {
  if (source.inode.kind === 'other') return { fileCount: 0, bytes: 0, skipped: [source.path] }
  const result = { fileCount: 0, bytes: 0, skipped: [] as string[] }
  await createAtomically(destination, async (staged) => {
    const local = (path: string) =>
      Buffer.concat([Buffer.from(staged), Buffer.from(path, 'latin1')])
    const lengthMax = PATH_BYTES_MAX - Buffer.byteLength(staged)
    const { items, skipped } = await plan(reader, source.inode, lengthMax)
    result.skipped = skipped.map((path) => source.path.replace(/\/$/, '') + printable(path))
    const totalBytes = items.reduce((sum, item) => sum + bytesOf(item), 0)
    const report = (fileBytes: number): void =>
      onProgress?.({ doneBytes: result.bytes + fileBytes, totalBytes })
    for (const item of items) {
      signal?.throwIfAborted()
      const { inode, original } = item
      if (original === undefined) await create(reader, inode, local(item.path), report)
      else await link(local(original), local(item.path))
      result.bytes += bytesOf(item)
      if (inode.kind !== 'directory') result.fileCount++
      report(0)
    }
    // A directory gets its mode and time after its content, which they would hinder or lose.
    for (const { path, inode } of items.toReversed())
      if (inode.kind === 'directory' && path !== '') await setAttributes(local(path), inode)
  })
  // A directory cannot be moved without the right to write to it, so the top one comes last.
  if (source.inode.kind === 'directory') await setAttributes(destination, source.inode)
  return result
}

const bytesOf = ({ inode, original }: Item): number =>
  inode.kind === 'file' && original === undefined ? inode.sizeBytes : 0

/** Lists a tree, each directory before its content. */
async function plan(reader: Reader, top: Inode, lengthMax: number) {
  const items: Item[] = [{ path: '', inode: top }]
  const skipped: string[] = []
  const paths = new Map([[top.number, '']])
  for (const parent of items) {
    if (parent.inode.kind !== 'directory') continue
    // The order of the inodes is about that of the disk, so few blobs are downloaded twice.
    const entries = [...(await readDirectory(reader, parent.inode))].toSorted((a, b) => a[1] - b[1])
    checkEntryCount(items.length + skipped.length + entries.length)
    for (const [name, number] of entries) {
      const [path, inode] = [`${parent.path}/${name}`, await reader.inode(number)]
      const original = paths.get(number)
      const isRepeated = inode.kind === 'directory' && original !== undefined
      expectSound(!isRepeated, `the directory with inode ${number} has two names`)
      if (inode.kind === 'other' || path.length > lengthMax) skipped.push(path)
      else {
        items.push({ path, inode, original })
        paths.set(number, original ?? path)
      }
    }
  }
  return { items, skipped }
}

async function create(
  reader: Reader,
  inode: Inode,
  path: Buffer,
  report: (fileBytes: number) => void,
): Promise<void> {
  if (inode.kind === 'directory') return await mkdir(path, 0o700)
  if (inode.kind === 'link') await symlink(await readLink(reader, inode), path)
  else {
    await using file = await open(path, 'wx', 0o600)
    await file.truncate(inode.sizeBytes)
    for await (const { offset, bytes } of reader.content(inode)) {
      await writeSparse(file, offset, bytes)
      report(offset + bytes.length)
    }
    await file.sync()
  }
  await setAttributes(path, inode)
}

async function setAttributes(path: Buffer | string, inode: Inode): Promise<void> {
  await lutimes(path, new Date(inode.accessTime), new Date(inode.time))
  if (inode.kind !== 'link') await chmod(path, inode.mode & MODE_MASK)
  if (process.geteuid?.() !== 0) return
  await lchown(path, inode.uid, inode.gid).catch((error: unknown) => {
    // Root cannot give files away on a share that squashes it, or beyond its user namespace.
    if (!['EPERM', 'EINVAL'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  })
}
