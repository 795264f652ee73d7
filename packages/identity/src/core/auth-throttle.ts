import type { MonotonicMs } from '@mycelium/interface'
import {
  THROTTLE_DELAYED_MAX,
  THROTTLE_ADDRESSES_MAX,
  THROTTLE_DELAY_MAX_MS,
  THROTTLE_DELAY_MIN_MS,
  THROTTLE_FREE_ATTEMPTS,
  THROTTLE_WINDOW_MS,
} from '../constants.ts'

/**
 * Counts failed authentication attempts per address, and decides how long to delay the response.
 */
export interface AuthThrottle {
  /**
   * Counts a failed attempt and returns the delay of its response, in milliseconds: 0 for an
   * address's first 5 in a minute, then doubling up to a limit. `drop` means that too many
   * responses are already delayed, so send none. Call {@link answered} when a nonzero delay has
   * ended.
   */
  failed(address: string, now: MonotonicMs): number | 'drop'
  answered(): void
}

/**
 * Creates a throttle that tracks 1,024 addresses and evicts the least recently seen. An attacker
 * needs that many addresses to reset a counter.
 */
export function createAuthThrottle(): AuthThrottle {
  return new AddressThrottle()
}

interface Window {
  startedAt: MonotonicMs
  count: number
}

class AddressThrottle implements AuthThrottle {
  /** The window of each address, least recently used first. */
  readonly #windows = new Map<string, Window>()
  #waiting = 0

  failed(address: string, now: MonotonicMs): number | 'drop' {
    const window = this.#touch(address, now)
    window.count++
    const beyond = window.count - THROTTLE_FREE_ATTEMPTS
    if (beyond <= 0) return 0
    if (this.#waiting >= THROTTLE_DELAYED_MAX) return 'drop'
    this.#waiting++
    // Limit the exponent first, because 2 ** 2000 overflows.
    return Math.min(THROTTLE_DELAY_MIN_MS * 2 ** Math.min(beyond - 1, 16), THROTTLE_DELAY_MAX_MS)
  }

  answered(): void {
    this.#waiting = Math.max(0, this.#waiting - 1)
  }

  #touch(address: string, now: MonotonicMs): Window {
    const known = this.#windows.get(address)
    this.#windows.delete(address)
    const isOver = known === undefined || now - known.startedAt >= THROTTLE_WINDOW_MS
    const window = isOver ? { startedAt: now, count: 0 } : known
    this.#windows.set(address, window)
    if (this.#windows.size > THROTTLE_ADDRESSES_MAX) {
      const [oldest] = this.#windows.keys()
      if (oldest !== undefined) this.#windows.delete(oldest)
    }
    return window
  }
}
