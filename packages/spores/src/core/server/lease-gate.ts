import type { MonotonicMs } from '@mycelium/interface'
import { LEASE_TTL_MS_MAX } from '@mycelium/lease/core'
import { LEASES_OPENED_KEY, LEASES_PREFIX } from '../../constants.ts'
import type { Operation } from '../protocol/model.ts'
import { isWritten } from '../protocol/outcomes.ts'
import { LeaderLeases } from './leader-leases.ts'
import type { ServedState, ServerDeps, ServerPorts } from './server-ports.ts'

/** Returns whether the state was restored, and the longest TTL has not been waited out since. */
export function awaitsLeases(state: Pick<ServedState, 'epochFloor' | 'range'>): boolean {
  if (state.epochFloor === 0n) return false
  const [item] = state.range({ key: LEASES_OPENED_KEY }, { limit: 1 }).items
  return item === undefined || new TextDecoder().decode(item.value) !== String(state.epochFloor)
}

/**
 * Decides when a new leader starts to grant fencing leases: once the group has enough voters, and
 * after a restore only when the longest TTL has passed. It lasts for one term.
 */
export class LeaseGate {
  /** Present while this leader grants leases. */
  leases: LeaderLeases | undefined
  readonly #deps: ServerDeps
  readonly #ports: ServerPorts
  /** After a restore, the time before which no lease is granted. */
  #opensAt: MonotonicMs | undefined
  #awaitsVoters = false
  #isEnded = false

  constructor(deps: ServerDeps, ports: ServerPorts) {
    this.#deps = deps
    this.#ports = ports
  }

  begin(now: MonotonicMs): void {
    this.#awaitsVoters = this.#deps.members.lacksVoters === true
    if (this.#awaitsVoters) return
    // After a restore, a lease that the backup does not know of may be held until it expires.
    if (awaitsLeases(this.#deps.state)) this.#opensAt = now + LEASE_TTL_MS_MAX
    else this.#open(now)
  }

  tick(now: MonotonicMs): void {
    if (this.#awaitsVoters) this.begin(now)
    if (this.#opensAt !== undefined && now >= this.#opensAt) this.#openAfterRestore(now)
    this.leases?.tick(now)
  }

  /** Handles the loss of leadership. */
  end(): void {
    this.#isEnded = true
    if (this.leases === undefined) return
    this.leases = undefined
    this.#ports.inCharge(false)
  }

  /** Logs that the wait is over, so that the next leader does not repeat it. */
  #openAfterRestore(now: MonotonicMs): void {
    this.#opensAt = undefined
    const value = new TextEncoder().encode(String(this.#deps.state.epochFloor))
    const success = [{ type: 'put', key: LEASES_OPENED_KEY, value } as const]
    this.#propose({ type: 'transact', transaction: { compare: [], success } }, (isApplied) => {
      if (isApplied) this.#open(now)
      else this.#opensAt = now
    })
  }

  #open(now: MonotonicMs): void {
    const { state, policy } = this.#deps
    const { items } = state.range({ prefix: LEASES_PREFIX }, { limit: Infinity })
    this.leases = new LeaderLeases(
      {
        propose: (operation, settle) => this.#propose(operation, settle),
        confirm: (then) =>
          this.#ports.confirm((isConfirmed) => {
            // A confirmation in a later term says nothing about what this leader promised.
            if (isConfirmed && !this.#isEnded) then()
          }),
        reply: (to, frame) => this.#ports.reply(to, frame),
        leasesMaxOf: (node) => policy.leasesMaxOf?.(node),
      },
      items,
      { epochFloor: state.epochFloor, now },
    )
    this.#ports.inCharge(true)
  }

  #propose(operation: Operation, settle: (isApplied: boolean) => void): void {
    this.#ports.propose({ type: 'server', operation }, undefined, (outcome) => {
      if (!this.#isEnded && outcome.kind !== 'unknown') settle(isWritten(outcome))
    })
  }
}
