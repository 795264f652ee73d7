/** Checks the files that git has written, before the project is read from them. */
import { lstat, readdir, readFile, readlink, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { UsageError } from '@mycelium/component'
import { leadsOutside, OUTSIDE_TARGET } from '../../core/git/links.ts'
import { tooLargeError } from './git-client.ts'
import { type FetchLimits, TREE } from './git-sandbox.ts'

/**
 * Makes the links that lead out of the checkout dangle, so that no later step can follow one.
 * Rejects with `ERR_NODE_USAGE` if the files cannot be used.
 */
export async function confineTree(limits: FetchLimits): Promise<void> {
  const links = new Map<string, string>()
  const folders = ['.']
  let bytes = 0
  for (const folder of folders) {
    for (const entry of await readdir(join(TREE, folder), { withFileTypes: true })) {
      const path = join(folder, entry.name)
      checkText(path, path)
      if (entry.isDirectory()) folders.push(path)
      else if (entry.isSymbolicLink()) links.set(path, await readlink(join(TREE, path)))
      else bytes += (await lstat(join(TREE, path))).size
    }
  }
  // Git writes runs of zeros as holes, which take no space here.
  if (bytes > limits.mebibytes * 2 ** 20) throw tooLargeError(limits)
  for (const [path, target] of links) {
    checkText(path, target)
    if (!leadsOutside(path, links)) continue
    await rm(join(TREE, path))
    await symlink(OUTSIDE_TARGET, join(TREE, path))
  }
}

/** Two names that are not UTF-8 could look the same here, and differ for the kernel. */
function checkText(path: string, text: string): void {
  if (text.includes('\ufffd'))
    throw new UsageError(`${path}: its name or its target is not UTF-8`, { remedy: 'rename it' })
}

/** Says what a clone would have, and this checkout does not. */
export async function findLacks(): Promise<string[]> {
  const textOf = (name: string) => readFile(join(TREE, name), 'utf8').catch(() => '')
  return [
    (await textOf('.gitmodules')) !== '' && 'submodules are not fetched, and stay empty',
    (await textOf('.gitattributes')).includes('filter=lfs') &&
      'the files of Git LFS are not fetched, and have only their pointers',
  ].filter((line) => line !== false)
}
