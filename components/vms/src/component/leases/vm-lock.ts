import { acquireLock, codeOf, type LockDeps } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'

export interface VmLockDeps extends Pick<LockDeps, 'leases'> {
  /** Aborts when the daemon stops. */
  readonly stopped: AbortSignal
}

/**
 * Runs work that replaces the content of a VM's disk: a conversion, a rollback or a clone. A move
 * of `rebalance` excludes those too. It holds a network-wide lease, whose expiry shows that its
 * daemon has died.
 */
export async function withVmLock<Result>(
  deps: VmLockDeps,
  name: string,
  { wait, signal = deps.stopped }: AbortOptions & { readonly wait: boolean },
  work: (held: AbortSignal) => Promise<Result>,
): Promise<Result> {
  await using lock = await acquireLock(deps, `vm-conversion/${name}`, { wait, signal })
  return await work(AbortSignal.any([deps.stopped, lock.lost]))
}

/** Like {@link withVmLock}, but does nothing while another daemon holds the lock. */
export async function ifVmUnlocked(
  deps: VmLockDeps,
  name: string,
  work: (held: AbortSignal) => Promise<void>,
): Promise<void> {
  await withVmLock(deps, name, { wait: false }, work).catch((error: unknown) => {
    if (codeOf(error) !== 'ERR_LEASE_HELD') throw error
  })
}
