/**
 * The file layout in a mounted or WebDAV directory. A created file is stored inside its own
 * directory, which is renamed into place. That rename fails if the target exists, whereas renaming
 * a file would replace it. Paths never contain `@`, so these names cannot collide with others.
 */
import { randomBytes } from 'node:crypto'

export const CONTENT = 'data'

export function createdFolder(path: string): string {
  return `${path}@once`
}

export function createdFile(path: string): string {
  return `${createdFolder(path)}/${CONTENT}`
}

export function unfinishedName(): string {
  return `${randomBytes(12).toString('hex')}@unfinished`
}

/** Returns the parent paths: `a/` and `a/b/` for `a/b/c`. */
export function foldersOf(path: string): readonly string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1))
}

/** Returns the parent names: `a` and `b` for `a/b/c`. */
export function folderNamesOf(path: string): readonly string[] {
  return path.split('/').slice(0, -1)
}
