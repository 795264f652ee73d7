import { acquireLock, type Lock, type LockDeps } from '@mycelium/component'

/** How long after a manager has died another goes on. It outlasts an election. */
const TTL_MS = 8_000

/** The name of each manager's lease. */
export const MANAGER_LEASES = {
  alerts: 'alerts/manager',
  machines: 'machines/manager',
  settings: 'settings/manager',
  upgrades: 'upgrades/manager',
} as const

/** The lease under which one full node at a time acts as a manager. It is held only for work. */
export class ManagerLease {
  readonly #deps: LockDeps
  readonly #name: string
  #lock: Lock | undefined

  constructor(deps: LockDeps, manager: keyof typeof MANAGER_LEASES) {
    this.#deps = deps
    this.#name = MANAGER_LEASES[manager]
  }

  /**
   * Acquires the lease, unless this node holds it. Rejects with `ERR_LEASE_HELD` if another does.
   *
   * @returns a signal that aborts with `stopped`, or when the lease is lost
   */
  async hold(stopped: AbortSignal): Promise<AbortSignal> {
    if (this.#lock?.lost.aborted) await this.release()
    const options = { ttlMs: TTL_MS, wait: false, signal: stopped }
    this.#lock ??= await acquireLock(this.#deps, this.#name, options)
    return AbortSignal.any([stopped, this.#lock.lost])
  }

  /** Releases the lease, if it is held. If that fails, the lease expires. */
  async release(): Promise<void> {
    await using _lock = this.#lock
    this.#lock = undefined
  }
}
