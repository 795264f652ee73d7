import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { LeaseId, OperationResult, PrimaryAnswer } from '../protocol/model.ts'
import { failed } from '../protocol/outcomes.ts'
import type { ServedState, ServerPorts } from './server-ports.ts'
import { TtlClocks } from './ttl-clocks.ts'

/** TTL leases during one term of a leader. It renews them, and revokes those that expire. */
export class LeaderTtlLeases {
  readonly #state: ServedState
  readonly #ports: ServerPorts
  readonly #clocks: TtlClocks

  constructor(state: ServedState, ports: ServerPorts, now: MonotonicMs) {
    this.#state = state
    this.#ports = ports
    this.#clocks = new TtlClocks(state.leases(), now, (id) => state.ttlMsOf(id) !== undefined)
  }

  applied(result: OperationResult, now: MonotonicMs): void {
    if (result.type !== 'granted') return
    const ttlMs = this.#state.ttlMsOf(result.leaseId)
    if (ttlMs !== undefined) this.#clocks.granted(result.leaseId, ttlMs, now)
  }

  /** The caller must have confirmed its leadership after `now`. */
  keepAlive(leaseId: LeaseId, from: NodeId, now: MonotonicMs): PrimaryAnswer {
    if (this.#state.isLeaseOfAnother(leaseId, from)) {
      return failed({ code: 'denied', reason: `lease ${leaseId} belongs to another node` })
    }
    const isAlive = this.#clocks.keepAlive(leaseId, this.#state.ttlMsOf(leaseId), now)
    return isAlive ? { type: 'alive' } : failed({ code: 'lease-not-found', leaseId })
  }

  tick(now: MonotonicMs): void {
    for (const leaseId of this.#clocks.due(now)) {
      const operation = { type: 'revoke', leaseId } as const
      this.#ports.propose({ type: 'server', operation }, undefined, ({ kind }) => {
        if (kind === 'applied') this.#clocks.ended(leaseId)
        else if (kind === 'dropped') this.#clocks.retry(leaseId)
      })
    }
  }
}
