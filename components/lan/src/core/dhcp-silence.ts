/** Decides for which names a gateway reports that no DHCP server answers. */
import type { Finding } from '@mycelium/component/core'
import type { MonotonicMs } from '@mycelium/interface'
import { FINDINGS } from './findings.ts'

/** How long silence is reported after the last request. Nobody checks whether it still lasts. */
export const SILENCE_KEPT_MS = 3_600_000

/** What a gateway knows about one address from DHCP. */
export interface DhcpRequest {
  readonly name: string
  readonly hasLease: boolean
  readonly isUnanswered: boolean
  /** True if this gateway should serve the address, and has none. */
  readonly lacksAddress?: boolean
}

/**
 * A deploy that gets no address withdraws its request. The user looks at `status` only afterwards,
 * so the silence is remembered until a server grants a new address or DHCP is switched off.
 */
export class DhcpSilence {
  #leased: readonly string[] = []
  #silent: readonly string[] = []
  #unreachable: readonly string[] = []
  #lastSilent: readonly string[] = []
  #keptUntil = -Infinity

  /** @param requests - undefined if the network does not use DHCP */
  update(requests: readonly DhcpRequest[] | undefined, now: MonotonicMs): void {
    const namesOf = (test: (one: DhcpRequest) => boolean): string[] =>
      (requests ?? []).filter(test).map(({ name }) => name)
    const leased = namesOf(({ hasLease, isUnanswered }) => hasLease && !isUnanswered)
    const isAnswered = leased.some((name) => !this.#leased.includes(name))
    this.#leased = leased
    this.#silent = namesOf(({ isUnanswered }) => isUnanswered)
    this.#unreachable = namesOf(({ lacksAddress }) => lacksAddress === true)
    if (this.#silent.length > 0) {
      this.#lastSilent = this.#silent
      this.#keptUntil = now + SILENCE_KEPT_MS
    } else if (requests === undefined || isAnswered || now >= this.#keptUntil) this.#lastSilent = []
  }

  /** The loss of an address has a name of its own, so that it is logged as a new fault. */
  get fault(): Finding | undefined {
    const causes = [
      [FINDINGS['dhcp-no-address'], this.#unreachable],
      [FINDINGS['dhcp-unanswered'], this.#silent],
      [FINDINGS['dhcp-was-unanswered'], this.#lastSilent],
    ] as const
    const [report, names = []] = causes.find(([, all]) => all.length > 0) ?? []
    return report?.({ names: names.join(', ') })
  }
}
