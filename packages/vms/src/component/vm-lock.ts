import type { AbortOptions } from '@mycelium/interface'
import type { PrimaryState } from '@mycelium/spores/component'

/** How long after its daemon has died another takes up its work. It outlasts an election. */
const LOCK_TTL_MS = 15_000
const RELEASE_MS_MAX = 3_000

export interface VmLockDeps {
  readonly leases: Pick<PrimaryState['leases'], 'acquire'>
  /** Aborts when the daemon stops. */
  readonly stopped: AbortSignal
}

/**
 * Runs work that replaces the content of a VM's disk: a conversion, a rollback or a clone. A move
 * of `rebalance` excludes those too. It holds a network-wide lease, whose expiry shows that its
 * daemon has died.
 */
export async function withVmLock<Result>(
  { leases, stopped }: VmLockDeps,
  name: string,
  { wait, signal = stopped }: AbortOptions & { readonly wait: boolean },
  work: (held: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const init = { ttlMs: LOCK_TTL_MS, record: new Uint8Array(), wait }
  await using lease = await leases.acquire(`vm-conversion/${name}`, init, { signal })
  try {
    return await work(AbortSignal.any([stopped, lease.lost]))
  } finally {
    // If the release fails, the lease expires.
    await lease.release({ signal: AbortSignal.timeout(RELEASE_MS_MAX) }).catch(() => {})
  }
}
