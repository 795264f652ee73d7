/**
 * Removes the locks of dead runs, by restic's rules. `restic unlock` is not used, because it tests
 * a process by sending it SIGHUP, and after a reboot any program may have the id in a lock.
 */
import { hostname } from 'node:os'
import { LOCK_STALE_MS } from './constants.ts'
import { readDocuments, type Unlocked } from './documents.ts'
import type { Lock } from './shared-lock.ts'
import { pathOf } from './target.ts'
import type { UnlockOptions } from './types.ts'

export async function removeStaleLocks(
  repository: Unlocked,
  { ended, ...options }: UnlockOptions,
): Promise<void> {
  for await (const { id, value } of readDocuments<Lock>(repository, 'locks', options))
    if (value && isStale(value, ended)) await repository.target.remove(pathOf('locks', id), options)
}

function isStale(lock: Lock, ended: UnlockOptions['ended']): boolean {
  if (lock.hostname === ended?.hostname && Date.parse(lock.time) <= ended.time) return true
  if (Date.now() - Date.parse(lock.time) > LOCK_STALE_MS) return true
  if (lock.hostname !== hostname()) return false
  try {
    process.kill(lock.pid, 0)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH'
  }
}
