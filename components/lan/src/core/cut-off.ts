import type { MonotonicMs } from '@mycelium/interface'

/**
 * How long a VM must be unreachable before that is advertised. It exceeds a takeover, during which
 * no gateway reaches the VM.
 */
const TELL_MS = 6_000
/**
 * How long before the virtual IP is given up. If the VM runs nowhere, the other gateways have
 * advertised the same by then.
 */
const YIELD_MS = 9_000

/** Tracks the virtual IPs whose VM should be running but is unreachable from this gateway. */
export class CutOff {
  #since: ReadonlyMap<string, MonotonicMs> = new Map()
  #now: MonotonicMs = 0

  /**
   * Records the addresses that are cut off now.
   * @returns those to advertise to other gateways
   */
  note(addresses: readonly string[], now: MonotonicMs): readonly string[] {
    this.#since = new Map(addresses.map((one) => [one, this.#since.get(one) ?? now]))
    this.#now = now
    return [...this.#since].flatMap(([one, since]) => (now >= since + TELL_MS ? one : []))
  }

  /** Returns true if it has been cut off for so long that it may be given up. */
  isLong(address: string): boolean {
    return this.#now >= (this.#since.get(address) ?? Infinity) + YIELD_MS
  }

  /**
   * Returns true if another gateway should take the address.
   * @param others - the addresses that each other eligible gateway advertises as cut off
   */
  yields(address: string, others: readonly (readonly string[])[]): boolean {
    return this.isLong(address) && others.some((told) => !told.includes(address))
  }
}
