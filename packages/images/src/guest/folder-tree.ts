import { lstat, readlink } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { listTree } from '@mycelium/disk'
import { FileTree, type FolderNode } from '../core/file-tree.ts'
import type { TarEntry } from '../core/tar.ts'

interface FolderTree {
  readonly root: FolderNode
  /** Returns the absolute path of the file that holds a content. */
  readonly pathOf: (content: number) => string
}

/**
 * Reads a local directory as a guest's file system.
 *
 * @param ownerOf - returns the owner in the guest for a relative path
 */
export async function treeOfFolder(
  folder: string,
  ownerOf: (path: string) => { readonly uid: number; readonly gid: number },
): Promise<FolderTree> {
  const tree = new FileTree()
  const contents: string[] = []
  for (const entry of await listTree(folder)) {
    const absolute = join(entry.parentPath, entry.name)
    const path = relative(folder, absolute)
    const { mode, size: bytes } = await lstat(absolute)
    const type = typeOf(entry)
    const target = type === 'symlink' ? await readlink(absolute) : ''
    tree.add({ path, type, mode: mode & 0o7777, bytes, target, ...ownerOf(path) }, contents.length)
    contents.push(absolute)
  }
  return { root: tree.root(), pathOf: (content) => contents[content] ?? '' }
}

function typeOf(entry: { isDirectory(): boolean; isSymbolicLink(): boolean }): TarEntry['type'] {
  if (entry.isDirectory()) return 'directory'
  return entry.isSymbolicLink() ? 'symlink' : 'file'
}
