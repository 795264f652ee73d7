import type { Clock, NodeId } from '@mycelium/interface'
import { KEPT_STANDBY_MS_MAX } from './constants.ts'
import { sleep } from './sleep.ts'

export interface KeptStandbysDeps {
  readonly clock: Clock
  /** Aborts when the guest no longer runs here. */
  readonly signal: AbortSignal
  /** Called for a standby that no longer counts, and needs a resync. */
  dropped(standby: NodeId): void
}

/**
 * The standbys that have the checkpoint with which the guest migrated here, until they have
 * connected. They stay in the lease record, so output and the first checkpoint wait for them.
 */
export class KeptStandbys {
  readonly #deps: KeptStandbysDeps
  readonly #awaited: Set<NodeId>
  readonly #complete = new AbortController()

  constructor(deps: KeptStandbysDeps, standbys: readonly NodeId[]) {
    this.#deps = deps
    this.#awaited = new Set(standbys)
  }

  isAwaited(standby: NodeId): boolean {
    return this.#awaited.has(standby)
  }

  /** Ends the wait for a standby that is ready for the first checkpoint. */
  arrived(standby: NodeId): void {
    this.#awaited.delete(standby)
    if (this.#awaited.size === 0) this.#complete.abort()
  }

  /** Gives a standby up, if it is still awaited. */
  drop(standby: NodeId): void {
    if (!this.#awaited.has(standby)) return
    this.arrived(standby)
    this.#deps.dropped(standby)
  }

  dropAllBut(standbys: readonly NodeId[]): void {
    for (const standby of this.#awaited) if (!standbys.includes(standby)) this.drop(standby)
  }

  /** Resolves when each standby has arrived or was dropped, or the guest has ended here. */
  async wait(): Promise<void> {
    const { clock, signal } = this.#deps
    if (this.#awaited.size === 0) return
    await sleep(clock, KEPT_STANDBY_MS_MAX, AbortSignal.any([signal, this.#complete.signal]))
    if (!signal.aborted) this.dropAllBut([])
  }
}
