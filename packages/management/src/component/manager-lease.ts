import type { SharedState } from '@mycelium/component'
import type { FencingLease } from '@mycelium/interface'
import { within } from '@mycelium/interface/system'

/** How long after a manager has died another goes on. It outlasts an election. */
const TTL_MS = 8_000
const RELEASE_MS_MAX = 1_000

/** The name of each manager's lease. */
export const MANAGER_LEASES = {
  alerts: 'alerts/manager',
  machines: 'machines/manager',
  settings: 'settings/manager',
  upgrades: 'upgrades/manager',
} as const

/** The lease under which one full node at a time acts as a manager. It is held only for work. */
export class ManagerLease {
  readonly #deps: Pick<SharedState, 'leases'>
  readonly #name: string
  #lease: FencingLease | undefined

  constructor(deps: Pick<SharedState, 'leases'>, manager: keyof typeof MANAGER_LEASES) {
    this.#deps = deps
    this.#name = MANAGER_LEASES[manager]
  }

  /**
   * Acquires the lease, unless this node holds it. Rejects with `ERR_LEASE_HELD` if another does.
   *
   * @returns a signal that aborts with `stopped`, or when the lease is lost
   */
  async hold(stopped: AbortSignal): Promise<AbortSignal> {
    if (this.#lease?.lost.aborted) await this.release()
    const init = { ttlMs: TTL_MS, record: new Uint8Array(), wait: false }
    this.#lease ??= await this.#deps.leases.acquire(this.#name, init, { signal: stopped })
    return AbortSignal.any([stopped, this.#lease.lost])
  }

  /** Releases the lease, if it is held. If that fails, the lease expires. */
  async release(): Promise<void> {
    await using lease = this.#lease
    this.#lease = undefined
    if (lease === undefined) return
    await within(RELEASE_MS_MAX, lease.lost, (signal) => lease.release({ signal })).catch(() => {})
  }
}
