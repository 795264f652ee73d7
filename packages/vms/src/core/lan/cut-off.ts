import type { MonotonicMs } from '@mycelium/interface'

/** Longer than a takeover, in which no gateway has a host. */
const TELL_MS = 6_000
/** By then the others have told it too, if the VM runs nowhere. */
const YIELD_MS = 9_000

/** The addresses behind which a VM should run whose host this gateway does not reach. */
export class CutOff {
  #since: ReadonlyMap<string, MonotonicMs> = new Map()
  #now: MonotonicMs = 0

  /** @returns those that other gateways are to hear of */
  note(addresses: readonly string[], now: MonotonicMs): readonly string[] {
    this.#since = new Map(addresses.map((one) => [one, this.#since.get(one) ?? now]))
    this.#now = now
    return [...this.#since].flatMap(([one, since]) => (now >= since + TELL_MS ? one : []))
  }

  /** @param others - what each has told that could hold the address as well */
  yields(address: string, others: readonly (readonly string[])[]): boolean {
    const isLong = this.#now >= (this.#since.get(address) ?? Infinity) + YIELD_MS
    return isLong && others.some((told) => !told.includes(address))
  }
}
