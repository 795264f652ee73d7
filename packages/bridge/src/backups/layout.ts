/** The directory of a store. It is a restic repository, so its disk can be read directly too. */
import { opendir, readdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { makeFolders, replaceFile, syncFolder, TEMPORARY_SUFFIX } from '@mycelium/disk'
import { ignoring } from '@mycelium/interface/errors'

/** The directories in which each file is named by the SHA-256 of its content. */
export const KINDS = ['data', 'index', 'keys', 'locks', 'snapshots'] as const
export type Kind = (typeof KINDS)[number]

export type StoreFile = { readonly kind: 'config' } | { readonly kind: Kind; readonly id: string }

/** The directory of uploads in progress. */
export const UNFINISHED = 'unfinished'
/** The file that says whose store this is. Without it, the disk is probably not mounted. */
const OWNER = 'mycelium-store'

export const isId = (text: string): boolean => /^[0-9a-f]{64}$/.test(text)

export function pathOf(folder: string, file: StoreFile): string {
  if (file.kind === 'config') return join(folder, 'config')
  return join(folder, file.kind, file.kind === 'data' ? file.id.slice(0, 2) : '', file.id)
}

/** Returns the owner of the store in a directory, if there is one. */
export async function ownerOf(folder: string): Promise<string | undefined> {
  return (await readFile(join(folder, OWNER), 'utf8').catch(ignoring('ENOENT')))?.trim()
}

/**
 * Makes an empty or missing directory the store of `owner`, unless it is that already.
 *
 * @throws {RangeError} the directory has other files, or is the store of another owner
 */
export async function createStoreFolder(folder: string, owner: string): Promise<void> {
  await makeFolders(folder)
  const found = await ownerOf(folder)
  if (found === undefined) {
    const ignored = ['lost+found', OWNER + TEMPORARY_SUFFIX]
    if ((await readdir(folder)).some((name) => !ignored.includes(name)))
      throw new RangeError(`${folder} is not empty`)
    await replaceFile(join(folder, OWNER), Buffer.from(`${owner}\n`))
  } else if (found !== owner) throw new RangeError(`${folder} is the store of ${found}`)
  for (const name of [UNFINISHED, ...KINDS]) await makeFolders(join(folder, name))
  for (const path of [folder, dirname(folder)]) await syncFolder(path)
}

/** Yields the files of a kind, without holding all their names in memory. */
export async function* listFiles(
  folder: string,
  kind: Kind,
): AsyncGenerator<{ readonly name: string; readonly size: number }> {
  for (const path of await foldersOf(folder, kind)) {
    for await (const { name } of (await opendir(join(folder, path)).catch(ignoring('ENOENT'))) ??
      []) {
      const size = isId(name) ? await sizeOf(join(folder, path, name)) : undefined
      if (size !== undefined) yield { name, size }
    }
  }
}

export async function sizeOf(path: string): Promise<number | undefined> {
  return (await stat(path).catch(ignoring('ENOENT')))?.size
}

/** Packs are in subdirectories, by the first two digits of their ids. */
async function foldersOf(folder: string, kind: Kind): Promise<string[]> {
  if (kind !== 'data') return [kind]
  const names = (await readdir(join(folder, kind)).catch(ignoring('ENOENT'))) ?? []
  return names.filter((name) => /^[0-9a-f]{2}$/.test(name)).map((name) => join(kind, name))
}
