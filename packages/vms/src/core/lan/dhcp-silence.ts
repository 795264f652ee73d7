/** Decides for which names a gateway reports that no DHCP server answers. */
import type { MonotonicMs } from '@mycelium/interface'

/** How long silence is reported after the last request. Nobody checks whether it still lasts. */
export const SILENCE_KEPT_MS = 3_600_000

/** What a gateway knows about one address from DHCP. */
export interface DhcpRequest {
  readonly name: string
  readonly hasLease: boolean
  readonly isUnanswered: boolean
}

/**
 * A deploy that gets no address withdraws its request. The user looks at `status` only afterwards,
 * so the silence is remembered until a server grants a new address or DHCP is switched off.
 */
export class DhcpSilence {
  #leased: readonly string[] = []
  #silent: readonly string[] = []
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
    if (this.#silent.length > 0) {
      this.#lastSilent = this.#silent
      this.#keptUntil = now + SILENCE_KEPT_MS
    } else if (requests === undefined || isAnswered || now >= this.#keptUntil) this.#lastSilent = []
  }

  get message(): string | undefined {
    if (this.#silent.length > 0) return `no DHCP server answers for ${this.#silent.join(', ')}`
    if (this.#lastSilent.length === 0) return undefined
    return `no DHCP server answered the last request, for ${this.#lastSilent.join(', ')}`
  }
}
