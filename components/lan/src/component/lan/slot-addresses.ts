import type { Clock, LeaseView, Logger } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { PrimaryState } from '@mycelium/spores/component'
import { leaseNameOf, statusCodec } from './gateway-state.ts'

const RETRY_MS = 1_000

interface Deps {
  readonly clock: Clock
  readonly logger: Logger
  readonly leases: Pick<PrimaryState['leases'], 'watch'>
}

interface Followed {
  readonly ended: AbortController
  address?: string | undefined
  lease?: LeaseView
}

/**
 * Learns the current address of each slot from its holder's lease record. The plan does not have
 * one that comes from DHCP, or that of a gateway which forwards its own ports.
 */
export class SlotAddresses implements AsyncDisposable {
  readonly #deps: Deps
  readonly #followed = new Map<string, Followed>()
  readonly #watches = new Set<Promise<void>>()
  readonly #changed: (() => void) | undefined

  /** @param changed - is called after each change of a followed lease */
  constructor(deps: Deps, changed?: () => void) {
    this.#changed = changed
    this.#deps = deps
  }

  /** Returns the last address that a holder has reported. It stays while there is no holder. */
  get(slot: string): string | undefined {
    return this.#followed.get(slot)?.address
  }

  /** Returns the last known state of a slot's lease. */
  leaseOf(slot: string): LeaseView | undefined {
    return this.#followed.get(slot)?.lease
  }

  /** Replaces the slots that are followed. */
  follow(slots: readonly string[]): void {
    const wanted = new Set(slots)
    for (const [slot, { ended }] of this.#followed) {
      if (wanted.has(slot)) continue
      ended.abort()
      this.#followed.delete(slot)
    }
    for (const slot of slots) {
      if (this.#followed.has(slot)) continue
      const followed = { ended: new AbortController() }
      this.#followed.set(slot, followed)
      const watch = this.#watch(slot, followed).finally(() => this.#watches.delete(watch))
      this.#watches.add(watch)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.follow([])
    await Promise.all(this.#watches)
  }

  async #watch(slot: string, followed: Followed): Promise<void> {
    const { clock, leases, logger } = this.#deps
    const { signal } = followed.ended
    const name = leaseNameOf(slot)
    for (; !signal.aborted; await pause(RETRY_MS, signal, clock)) {
      try {
        for await (const lease of leases.watch(name, { signal })) {
          const { address, dhcp } = statusCodec.decode(lease.record, name) ?? {}
          followed.address = address ?? dhcp?.lease?.address ?? followed.address
          followed.lease = lease
          this.#changed?.()
        }
      } catch (error) {
        if (signal.aborted) return
        logger.log('debug', 'address of a virtual IP not followed', { slot, error: String(error) })
      }
    }
  }
}
