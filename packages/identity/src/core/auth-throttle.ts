import type { MonotonicMs } from '@mycelium/interface'
import {
  SLOWED_MAX,
  TRIES_ADDRESSES_MAX,
  TRIES_DELAY_MAX_MS,
  TRIES_DELAY_MIN_MS,
  TRIES_FREE_MAX,
  TRIES_WINDOW_MS,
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
  return new AddressTries()
}

interface Window {
  startedAt: MonotonicMs
  count: number
}

class AddressTries implements AuthThrottle {
  /** The window of each address, least recently used first. */
  readonly #windows = new Map<string, Window>()
  #waiting = 0

  failed(address: string, now: MonotonicMs): number | 'drop' {
    const window = this.#touch(address, now)
    window.count++
    const beyond = window.count - TRIES_FREE_MAX
    if (beyond <= 0) return 0
    if (this.#waiting >= SLOWED_MAX) return 'drop'
    this.#waiting++
    // Limit the exponent first, because 2 ** 2000 overflows.
    return Math.min(TRIES_DELAY_MIN_MS * 2 ** Math.min(beyond - 1, 16), TRIES_DELAY_MAX_MS)
  }

  answered(): void {
    this.#waiting = Math.max(0, this.#waiting - 1)
  }

  #touch(address: string, now: MonotonicMs): Window {
    const known = this.#windows.get(address)
    this.#windows.delete(address)
    const isOver = known === undefined || now - known.startedAt >= TRIES_WINDOW_MS
    const window = isOver ? { startedAt: now, count: 0 } : known
    this.#windows.set(address, window)
    if (this.#windows.size > TRIES_ADDRESSES_MAX) {
      const [oldest] = this.#windows.keys()
      if (oldest !== undefined) this.#windows.delete(oldest)
    }
    return window
  }
}
