import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import { giveBack } from '../lease/release-lease.ts'
import type { VmConfig } from '../host-types.ts'
import {
  endReplication,
  type LastCheckpoint,
  promote,
  type Promotion,
  type PromotionDeps,
} from './promotion.ts'

/**
 * Ends a standby's replication once, and loads its last checkpoint: after it has the lease, or
 * before that if it is the target of a migration.
 */
export class Promoter {
  readonly #deps: () => PromotionDeps
  readonly #config: VmConfig
  #last: Promise<LastCheckpoint> | undefined

  /** @param deps - returns the standby's parts, some of which exist only after its start */
  constructor(deps: () => PromotionDeps, config: VmConfig) {
    this.#deps = deps
    this.#config = config
  }

  /** Resolves when no checkpoint is on its way to the memory or the disk. Never rejects. */
  async settled(): Promise<void> {
    await this.#last?.catch(() => {})
  }

  /** Ends the replication. `promote` must follow at once, and reports a failure. */
  endReplication(): void {
    this.#last = endReplication(this.#deps(), this.#config)
  }

  /** Resolves when the replication has ended and the load has begun. `promote` reports failures. */
  async loadEarly(): Promise<void> {
    this.#last = endReplication(this.#deps(), this.#config, true)
    const last = await this.#last.catch(() => {})
    last?.load().catch(() => {})
  }

  /** Has the guest loaded under `lease`. If this rejects, the lease has been released. */
  async promote(lease: HeldLease, standbys: readonly NodeId[]): Promise<Promotion> {
    const deps = this.#deps()
    try {
      const last = await (this.#last ?? assert.fail('the replication has not ended'))
      return await promote(deps, this.#config, { lease, last, standbys })
    } catch (error) {
      // The guest never ran here, so another standby may take over at once.
      await deps.machine.stop()
      await giveBack(lease, deps.clock)
      throw error
    }
  }
}
