/** The directory of a store's member: its replica in `state`, and its address in `member`. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { lockFolder, makeFolders, makePrivate, replaceFile } from '@mycelium/disk'
import type { NodeId } from '@mycelium/interface'
import { ignoring } from '@mycelium/interface/errors'
import { ForeignDirectoryError, StoreInUseError } from '../errors.ts'
import { findGroup } from '../group/group.ts'
import type { StoreConfig } from './store-config.ts'

export interface StoreDirectory extends AsyncDisposable {
  /** The directory of the replica. */
  readonly folder: string
  readonly isEmpty: boolean
}

/** @throws {TypeError} if a member that has no replica to give up is not in its own list */
export async function checkListed({ directory, self, members }: StoreConfig): Promise<void> {
  if (members.includes(self) || (await findGroup(join(directory, 'state'))) !== undefined) return
  const listed = `one of the members ${members.join(', ')}`
  throw new TypeError(`address must be ${listed}, got ${self}. Its default is listen.`)
}

/**
 * Creates and locks the directory.
 *
 * @throws {StoreInUseError} `ERR_SPORES_IN_USE`
 * @throws {ForeignDirectoryError} `ERR_SPORES_FOREIGN_DIRECTORY`
 */
export async function openStoreDirectory(directory: string, self: NodeId): Promise<StoreDirectory> {
  const [folder, file] = [join(directory, 'state'), join(directory, 'member')]
  await makeFolders(directory)
  // This precedes the lock, because a member that still runs needs the modes too.
  for (const path of [folder, file]) await makePrivate(path)
  const release = await lockFolder(directory, 'mycelium-spores-store')
  if (release === undefined) throw new StoreInUseError(directory)
  try {
    const isEmpty = (await findGroup(folder)) === undefined
    const owner = isEmpty ? undefined : await readOwner(file)
    if (owner === undefined) await replaceFile(file, Buffer.from(`${self}\n`))
    else if (owner !== self) throw new ForeignDirectoryError(directory, { owner, self })
    return { folder, isEmpty, [Symbol.asyncDispose]: release }
  } catch (error) {
    await release()
    throw error
  }
}

/** Returns the address of the member whose replica a directory holds, if it holds one. */
export async function ownerOf(directory: string): Promise<string | undefined> {
  const group = await findGroup(join(directory, 'state'))
  return group && (await readOwner(join(directory, 'member')))
}

async function readOwner(file: string): Promise<string | undefined> {
  return (await readFile(file, 'utf8').catch(ignoring('ENOENT')))?.trim()
}
