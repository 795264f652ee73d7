import { ABORT_OPTIONS, checkType, givenOptions } from '@mycelium/interface/arguments'
import { type FileStore, openFileStore } from '@mycelium/places'
import { CHECK_OPTIONS, REPOSITORY_INIT, SAVE_OPTIONS, UNLOCK_OPTIONS } from './argument-shapes.ts'
import { checkId, listBackups } from './catalog.ts'
import { checkRepository } from './check-repository.ts'
import { checkPresent } from './documents.ts'
import { BackupTargetError } from './errors.ts'
import { initialize, unlock } from './master-key.ts'
import { saveBackup } from './save-backup.ts'
import { removeStaleLocks } from './stale-locks.ts'
import { openBackup } from './stored-backup.ts'
import { pathOf, Target } from './target.ts'
import type { Repository, RepositoryInit } from './types.ts'

/**
 * Creates a repository in an existing directory or bucket, and opens it. Rejects with
 * `ERR_BACKUP_EXISTS`, `ERR_BACKUP_TARGET`, or a `RangeError` for an invalid URL or passphrase.
 *
 * @param target - a URL of `openFileStore`, or a store, which the repository then disposes of
 */
export function createRepository(
  target: string | FileStore,
  init: RepositoryInit,
): Promise<Repository> {
  return connect(target, init, initialize)
}

/**
 * Opens a repository that this package or restic has created. Rejects with `ERR_BACKUP_NOT_FOUND`,
 * `ERR_BACKUP_PASSPHRASE`, `ERR_BACKUP_TARGET`, `ERR_BACKUP_DAMAGED` or `ERR_BACKUP_FORMAT`.
 *
 * @param target - a URL of `openFileStore`, or a store, which the repository then disposes of
 */
export function openRepository(
  target: string | FileStore,
  init: RepositoryInit,
): Promise<Repository> {
  return connect(target, init, unlock)
}

async function connect(
  where: string | FileStore,
  init: RepositoryInit,
  findMasterKey: typeof unlock,
): Promise<Repository> {
  if (typeof where !== 'string')
    checkType('target, unless it is a string,', where, ['read', 'write'])
  const { passphrase, login, restServer, isKnownToWork, clock, ...options } = givenOptions(
    'a repository',
    init,
    REPOSITORY_INIT,
  )
  const store =
    typeof where === 'string'
      ? openFileStore(where, { login, restServer, isKnownToWork, clock })
      : where
  const target = new Target(store)
  const cipher = await findMasterKey(target, passphrase, options).catch(async (error: unknown) => {
    await store[Symbol.asyncDispose]()
    throw error
  })
  const unlocked = { target, cipher }
  const closed = new AbortController()
  const locking = new Set<Promise<unknown>>()
  /** Runs a call that takes a lock, and ends it when the repository is closed. */
  const track = <Result>(
    given: AbortSignal | undefined,
    call: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> => {
    const running = call(AbortSignal.any([closed.signal, ...(given ? [given] : [])]))
    locking.add(running)
    return running.finally(() => locking.delete(running))
  }
  const close = async (): Promise<void> => {
    closed.abort(new BackupTargetError('unavailable', `the repository ${target.url} was closed`))
    // Running calls still need the store, to remove their locks.
    await Promise.allSettled(locking)
    await store[Symbol.asyncDispose]()
  }
  return {
    url: target.url,
    save: async (name, volume, given) => {
      checkType('name', name, 'string')
      checkType('volume', volume, ['read', 'extents'])
      const options = givenOptions('save', given, SAVE_OPTIONS)
      return await track(options.signal, (signal) =>
        saveBackup(unlocked, name, volume, { ...options, signal }),
      )
    },
    check: async (given) => {
      const options = givenOptions('check', given, CHECK_OPTIONS)
      return await track(options.signal, (signal) =>
        checkRepository(unlocked, { ...options, signal }),
      )
    },
    removeStaleLocks: async (given) =>
      await removeStaleLocks(unlocked, givenOptions('removeStaleLocks', given, UNLOCK_OPTIONS)),
    list: async (given) => await listBackups(unlocked, givenOptions('list', given, ABORT_OPTIONS)),
    open: async (id, given) =>
      await openBackup(unlocked, id, givenOptions('open', given, ABORT_OPTIONS)),
    remove: async (id, given) => {
      checkId('id', id)
      const options = givenOptions('remove', given, ABORT_OPTIONS)
      await checkPresent(unlocked, options)
      await target.remove(pathOf('snapshots', id), options)
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
