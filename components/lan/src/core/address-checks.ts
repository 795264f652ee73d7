/** Decides when a machine probes the virtual IPs that others hold, and which count as silent. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'

/** How long a probe waits for its answer, after which a silent address is probed again. */
export const ANSWER_MS = 3_000
/** The time between the probes of an address that answers. */
export const CHECK_INTERVAL_MS = 15_000
/** This many probes in a row must go unanswered, which takes longer than a takeover. */
export const MISSES_MAX = 5

/** A virtual IP that another machine says it serves. */
export interface HeldAddress {
  readonly address: string
  readonly holder: NodeId
}

interface Check {
  readonly holder: NodeId
  misses: number
  dueAt: MonotonicMs
}

export class AddressChecks {
  #checks = new Map<string, Check>()

  /**
   * Replaces the addresses, and returns those to probe now. A new holder starts without misses,
   * because its port of the switch may have other rules.
   */
  due<Held extends HeldAddress>(all: readonly Held[], now: MonotonicMs): Held[] {
    const checkOf = ({ address, holder }: Held): Check => {
      const before = this.#checks.get(address)
      return before?.holder === holder ? before : { holder, misses: 0, dueAt: now }
    }
    this.#checks = new Map(all.map((one) => [one.address, checkOf(one)]))
    return all.filter(({ address }) => now >= (this.#checks.get(address)?.dueAt ?? Infinity))
  }

  /** Records the outcome of a probe that was sent at `sentAt`. */
  note(address: string, isAnswered: boolean, sentAt: MonotonicMs): void {
    const check = this.#checks.get(address)
    if (check === undefined) return
    check.misses = isAnswered ? 0 : check.misses + 1
    check.dueAt = sentAt + (isAnswered ? CHECK_INTERVAL_MS : ANSWER_MS)
  }

  get silent(): string[] {
    return [...this.#checks].flatMap(([address, { misses }]) =>
      misses >= MISSES_MAX ? address : [],
    )
  }
}
