import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import {
  arrivalMs,
  type Choosable,
  LinkScheduler,
  shareOf,
  STRATEGIES,
} from '../../src/core/link-scheduler.ts'

const FRAGMENT = { bytes: 1_000, waitingBytes: 1_000 }

/** Returns an idle link of 100 bytes per millisecond with a round trip of 20 ms. */
function link(number: number, init: Partial<Choosable> = {}): Choosable {
  return {
    number,
    weight: undefined,
    flightBytes: 0,
    flightCount: 0,
    bandwidth: 100,
    roundTripMs: 20,
    roundTripLeastMs: 20,
    loss: 0,
    isDegraded: false,
    ...init,
  }
}

const always = (): boolean => true
const except =
  (...full: number[]) =>
  ({ number }: Choosable): boolean =>
    !full.includes(number)

function numbers(links: readonly Choosable[]): number[] {
  return links.map(({ number }) => number)
}

/** Returns how often each link is chosen in `count` turns. */
function turns(
  scheduler: LinkScheduler,
  links: readonly Choosable[],
  count: number,
): Map<number, number> {
  const chosen = new Map(links.map(({ number }) => [number, 0]))
  for (let turn = 0; turn < count; turn++) {
    const [best] = scheduler.choose(links, FRAGMENT, always)
    if (best !== undefined) chosen.set(best.number, (chosen.get(best.number) ?? 0) + 1)
  }
  return chosen
}

describe('every strategy', () => {
  for (const strategy of STRATEGIES) {
    it(`${strategy}: picks the only link, and nothing if there are no links`, () => {
      const scheduler = new LinkScheduler(strategy)
      expect(scheduler.choose([], FRAGMENT, always)).toEqual([])
      const only = link(7, { isDegraded: true, loss: 1, flightBytes: 1e6 })
      expect(numbers(scheduler.choose([only], FRAGMENT, always))).toEqual([7])
      expect(scheduler.choose([only], FRAGMENT, except(7))).toEqual([])
    })
  }
})

describe('adaptive', () => {
  const scheduler = new LinkScheduler('adaptive')
  const fast = link(1, { bandwidth: 1_000, flightBytes: 24_000 }) // It delivers in 4 + 1 + 10 ms.
  const slow = link(2, { bandwidth: 10 }) // It delivers in 100 + 10 ms.

  it('waits for a full fast link rather than take a slow one', () => {
    expect(numbers(scheduler.choose([slow, fast], FRAGMENT, always))).toEqual([1])
    expect(scheduler.choose([slow, fast], FRAGMENT, except(1))).toEqual([])
  })

  it('does not wait for a link of unknown bandwidth', () => {
    const fresh = link(3, { bandwidth: undefined, flightCount: 4, roundTripMs: undefined })
    expect(numbers(scheduler.choose([slow, fresh], FRAGMENT, always))).toEqual([3])
    expect(numbers(scheduler.choose([slow, fresh], FRAGMENT, except(3)))).toEqual([2])
  })

  it('picks the slow link if it would deliver before the full one drains its backlog', () => {
    const nothingBehind = { ...FRAGMENT, waitingBytes: 0 }
    const behind = { ...fast, flightBytes: 119_000 }
    expect(numbers(scheduler.choose([slow, behind], nothingBehind, except(1)))).toEqual([2])
    const level = { ...fast, flightBytes: 118_999 }
    expect(scheduler.choose([slow, level], nothingBehind, except(1))).toEqual([])
    expect(numbers(scheduler.choose([slow, level], FRAGMENT, except(1)))).toEqual([2])
    const much = (waitingBytes: number) => ({ ...FRAGMENT, waitingBytes })
    expect(numbers(scheduler.choose([slow, fast], much(95_000), except(1)))).toEqual([2])
    expect(scheduler.choose([slow, fast], much(94_999), except(1))).toEqual([])
    // Two fast links drain the backlog in half the time.
    const full = [fast, { ...fast, number: 3 }]
    expect(scheduler.choose([slow, ...full], much(189_999), except(1, 3))).toEqual([])
    expect(numbers(scheduler.choose([slow, ...full], much(190_000), except(1, 3)))).toEqual([2])
  })

  it('delays nothing for more than 100 ms, whatever the backlog', () => {
    const endless = { ...FRAGMENT, waitingBytes: Infinity }
    const far = { ...slow, roundTripLeastMs: 30 } // It delivers in 100 + 15 ms.
    expect(numbers(scheduler.choose([far, fast], endless, except(1)))).toEqual([2])
    const farther = { ...slow, roundTripLeastMs: 30.1 }
    expect(scheduler.choose([farther, fast], endless, except(1))).toEqual([])
  })

  it('estimates arrival from queueing and half a round trip, penalizing degraded links', () => {
    expect(arrivalMs(link(1), 500)).toBe(5 + 10)
    expect(arrivalMs(link(1, { flightBytes: 4_000 }), 500)).toBe(20 + 5 + 10)
    expect(arrivalMs(link(1, { flightBytes: 4_000, isDegraded: true }), 500)).toBe(2 * 25 + 10)
    const far = link(1, { roundTripLeastMs: 40 })
    expect(numbers(scheduler.choose([far, link(2)], FRAGMENT, always))).toEqual([2])
    const degraded = link(1, { isDegraded: true })
    expect(numbers(scheduler.choose([degraded, link(2)], FRAGMENT, always))).toEqual([2])
  })

  it('ignores a recent long round trip, since the queue that caused it may be gone', () => {
    const waited = link(1, { roundTripMs: 300 })
    const busy = link(2, { flightBytes: 1_000 })
    expect(numbers(scheduler.choose([waited, busy], FRAGMENT, always))).toEqual([1])
  })

  it('picks the less loaded of two equal links', () => {
    const links = [link(1, { flightBytes: 200 }), link(2, { flightBytes: 100 })]
    expect(numbers(scheduler.choose(links, FRAGMENT, always))).toEqual([2])
  })

  it('also copies one fragment in 64 to an idle link that it would skip', () => {
    const fresh = new LinkScheduler('adaptive')
    const rests = { ...slow, number: 3 }
    const took = Array.from({ length: 130 }, () =>
      numbers(fresh.choose([fast, rests], FRAGMENT, always)),
    )
    const copied = took.flatMap(({ length }, index) => (length > 1 ? index + 1 : []))
    expect(copied).toEqual([64, 128])
    expect(took[63]).toEqual([1, 3])
    const busy = { ...rests, flightCount: 1 }
    for (let turn = 0; turn < 130; turn++) {
      expect(numbers(fresh.choose([fast, busy], FRAGMENT, always))).toEqual([1])
    }
  })

  it('tries an unmeasured link, and spreads fragments over several of them', () => {
    const unknown = { bandwidth: undefined, roundTripMs: undefined }
    const fresh = [link(2, unknown), link(3, { ...unknown, flightCount: 1 })]
    expect(numbers(scheduler.choose([link(1), ...fresh], FRAGMENT, always))).toEqual([2])
    const begun = [link(2, { ...unknown, flightCount: 2 }), link(3, { ...unknown, flightCount: 1 })]
    expect(numbers(scheduler.choose(begun, FRAGMENT, always))).toEqual([3])
  })
})

describe('weighted round robin', () => {
  it('is exact over a cycle with uneven weights, and interleaves the links', () => {
    const scheduler = new LinkScheduler('weighted-round-robin')
    const links = [link(1, { weight: 5 }), link(2, { weight: 1 }), link(3, { weight: 1 })]
    const cycle = Array.from({ length: 7 }, () =>
      numbers(scheduler.choose(links, FRAGMENT, always)),
    ).flat()
    expect(cycle).toEqual([1, 1, 2, 1, 3, 1, 1]) // This is the order of nginx's smooth round robin.
  })

  it('property: every cycle is exact for any integer weights', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const random = createSeededRandom(seed, 'weights')
      const scheduler = new LinkScheduler('weighted-round-robin')
      const links = Array.from({ length: 1 + random.below(16) }, (_, number) =>
        link(number, { weight: 1 + random.below(30) }),
      )
      const total = links.reduce((sum, { weight = 0 }) => sum + weight, 0)
      const expected = new Map(links.map(({ number, weight = 0 }) => [number, weight]))
      for (let cycle = 0; cycle < 3; cycle++) {
        expect(turns(scheduler, links, total), `seed ${seed}`).toEqual(expected)
      }
    }
  })

  it('derives default weights from measurements, and halves that of a degraded link', () => {
    expect(shareOf(link(1, { bandwidth: 300, roundTripMs: 100, loss: 0.5 }))).toBe(75)
    expect(shareOf(link(1, { bandwidth: undefined, roundTripMs: undefined }))).toBe(1)
    expect(shareOf(link(1, { weight: 3, isDegraded: true }))).toBe(1.5)
    const scheduler = new LinkScheduler('weighted-round-robin')
    const idle = { roundTripMs: 0 }
    const measured = [
      link(1, { ...idle, bandwidth: 300 }),
      link(2, { ...idle, bandwidth: 200, isDegraded: true }),
    ]
    expect([...turns(scheduler, measured, 400).values()]).toEqual([300, 100])
  })

  it('skips a full link, whose turns do not accumulate', () => {
    const scheduler = new LinkScheduler('weighted-round-robin')
    const links = [link(1, { weight: 1 }), link(2, { weight: 1 }), link(3, { weight: 1 })]
    const took: number[] = []
    for (let turn = 0; turn < 30; turn++) {
      took.push(...numbers(scheduler.choose(links, FRAGMENT, except(3))))
    }
    expect(took.filter((number) => number === 1)).toHaveLength(15)
    expect([...turns(scheduler, links, 30).values()].every((count) => count >= 9)).toBe(true)
  })

  it('discards the accumulated share of a lost link', () => {
    const scheduler = new LinkScheduler('weighted-round-robin')
    const links = [link(1, { weight: 3 }), link(2, { weight: 2 })]
    const cycle = (): number[] => {
      const taken = Array.from({ length: 5 }, () => scheduler.choose(links, FRAGMENT, always))
      return numbers(taken.flat())
    }
    const first = cycle()
    scheduler.choose(links, FRAGMENT, always)
    for (const { number } of links) scheduler.forget(number)
    expect(cycle()).toEqual(first)
  })
})

describe('least connections', () => {
  const scheduler = new LinkScheduler('least-connections')
  const busy = link(1, { flightCount: 3 })

  it('picks the link with the fewest fragments in flight', () => {
    const calm = link(2, { flightCount: 2, bandwidth: 1 })
    expect(numbers(scheduler.choose([busy, calm], FRAGMENT, always))).toEqual([2])
    expect(numbers(scheduler.choose([busy, calm], FRAGMENT, except(2)))).toEqual([1])
  })

  it('counts fragments on a degraded link twice, and an empty degraded link as one', () => {
    const degraded = { isDegraded: true }
    const half = link(2, { ...degraded, flightCount: 2 })
    expect(numbers(scheduler.choose([busy, half], FRAGMENT, always))).toEqual([1])
    const empty = [link(1, degraded), link(2)]
    expect(numbers(scheduler.choose(empty, FRAGMENT, always))).toEqual([2])
  })
})

describe('latency', () => {
  const scheduler = new LinkScheduler('latency')
  const near = link(1, { roundTripMs: 5, flightBytes: 1e6 })
  const far = link(2, { roundTripMs: 9 })

  it('picks the link with the shortest round trip, or else the next shortest', () => {
    expect(numbers(scheduler.choose([far, near], FRAGMENT, always))).toEqual([1])
    expect(numbers(scheduler.choose([far, near], FRAGMENT, except(1)))).toEqual([2])
  })

  it('doubles the round trip of a degraded link, and treats an unknown one as zero', () => {
    const degraded = { ...near, isDegraded: true }
    expect(numbers(scheduler.choose([degraded, far], FRAGMENT, always))).toEqual([2])
    const unknown = link(3, { roundTripMs: undefined })
    expect(numbers(scheduler.choose([near, unknown], FRAGMENT, always))).toEqual([3])
  })
})

describe('redundant', () => {
  const scheduler = new LinkScheduler('redundant')

  it('picks the two links with the earliest arrival, earliest first', () => {
    const links = [
      link(1, { flightBytes: 6_000 }),
      link(2, { flightBytes: 1_000 }),
      link(3),
      link(4, { flightBytes: 3_000 }),
    ]
    expect(numbers(scheduler.choose(links, FRAGMENT, always))).toEqual([3, 2])
    expect(numbers(scheduler.choose(links, FRAGMENT, except(3)))).toEqual([2, 4])
    expect(numbers(scheduler.choose(links, FRAGMENT, except(2, 3, 4)))).toEqual([1])
  })
})
