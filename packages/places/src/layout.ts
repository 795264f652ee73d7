/**
 * How files lie in a folder, be it mounted or served. A created file is a folder with the file in
 * it, which gets its name by a rename: that fails where such a folder stands, while a renamed file
 * replaces. No path has an `@`, so these names meet no others.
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

/** `a/` and `a/b/` for `a/b/c`. */
export function foldersOf(path: string): readonly string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1))
}

/** `a` and `b` for `a/b/c`. */
export function folderNamesOf(path: string): readonly string[] {
  return path.split('/').slice(0, -1)
}
