/**
 * A running hash of a simulation's events. The same seed must give the same trace; otherwise the
 * simulation depends on something that it does not control.
 */
export interface Trace {
  /** Adds an event, such as `12 ms a->b vote`. Its text is stored only if `keep` is set. */
  add(event: string): void
  /** The hash of all events so far, in order, as 16 hex digits. */
  readonly hash: string
  readonly eventCount: number
  /** The last `keep` events, oldest first. */
  readonly events: readonly string[]
}

export interface TraceInit {
  /**
   * The number of events to keep as text.
   * @default 0
   */
  readonly keep?: number
}

/** The 64-bit FNV-1a offset basis in two halves, and the low part of the prime 2^40 + 0x1b3. */
const OFFSET_HIGH = 0xcbf29ce4
const OFFSET_LOW = 0x84222325
const PRIME_LOW = 0x1b3

export function createTrace({ keep = 0 }: TraceInit = {}): Trace {
  let high = OFFSET_HIGH
  let low = OFFSET_LOW
  let eventCount = 0
  const events: string[] = []
  // The hash uses two 32-bit halves, because bigints would dominate a simulation's run time.
  const mix = (unit: number): void => {
    low = (low ^ unit) >>> 0
    const [h, l] = multiplyByPrime(high, low)
    high = h
    low = l
  }
  return {
    add: (event) => {
      for (let index = 0; index < event.length; index++) mix(event.charCodeAt(index))
      mix(0x1_0000) // A separator outside UTF-16, so that 'ab','c' and 'a','bc' differ.
      eventCount++
      if (keep === 0) return
      events.push(event)
      if (events.length > keep) events.shift()
    },
    get hash() {
      return high.toString(16).padStart(8, '0') + low.toString(16).padStart(8, '0')
    },
    get eventCount() {
      return eventCount
    },
    events,
  }
}

/** Computes (high, low) x (2^40 + 0x1b3) mod 2^64. */
function multiplyByPrime(high: number, low: number): [number, number] {
  const product = low * PRIME_LOW // This is below 2^41, so it is exact.
  const carry = Math.floor(product / 2 ** 32)
  const upper = (Math.imul(high, PRIME_LOW) + carry + ((low << 8) >>> 0)) >>> 0
  return [upper, product >>> 0]
}
