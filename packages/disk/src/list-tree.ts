import type { Dirent } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { checkType } from '@mycelium/interface/arguments'

/**
 * Lists everything below a directory, each directory before its entries. It follows no symlink
 * below that directory, where Node's recursive `readdir` does.
 */
export async function listTree(folder: string): Promise<Dirent[]> {
  checkType('folder', folder, 'string')
  const entries = await readdir(folder, { withFileTypes: true })
  // This loop also visits the entries that it appends.
  for (const entry of entries) {
    if (!entry.isDirectory()) continue
    const path = join(entry.parentPath, entry.name)
    for (const below of await readdir(path, { withFileTypes: true })) entries.push(below)
  }
  return entries
}
