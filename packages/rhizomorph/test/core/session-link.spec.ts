import { describe, expect, it } from 'vitest'
import { SessionLink } from '../../src/core/session-link.ts'
import type { Fragment } from '../../src/core/session-types.ts'
import { SessionViolation } from '../../src/core/session-violation.ts'

const FRAGMENT_BYTES = 100

function fragment(sequence: number, size = FRAGMENT_BYTES): Fragment {
  return { priority: 'bulk', sequence, offset: 0, size }
}

function readyLink(unreliableUntil = -Infinity): SessionLink {
  const path = { number: 1, path: 0, weight: undefined, unreliableUntil }
  const link = new SessionLink({ ...path, fragmentBytes: FRAGMENT_BYTES }, 1_000)
  link.phase = 'ready'
  return link
}

/** Sends `count` fragments at `now`, numbered after those already sent. */
function send(link: SessionLink, count: number, now: number): void {
  const first = link.report().sentBytes / FRAGMENT_BYTES
  for (let index = 0; index < count; index++) link.sent(fragment(first + index), now)
}

const sequences = (fragments: readonly Fragment[]): number[] =>
  fragments.map(({ sequence }) => sequence)

describe('session link', () => {
  it('returns fully acknowledged fragments in order, and counts the rest as in flight', () => {
    const link = readyLink()
    send(link, 3, 0)
    expect(sequences(link.arrived(99, 1))).toEqual([])
    expect([link.flightBytes, link.flightCount]).toEqual([201, 3])
    expect(sequences(link.arrived(250, 2))).toEqual([0, 1])
    expect([link.flightBytes, link.flightCount]).toEqual([50, 1])
    expect(sequences(link.underWay())).toEqual([2])
    expect(sequences(link.arrived(300, 3))).toEqual([2])
    expect([link.flightBytes, link.flightCount]).toEqual([0, 0])
  })

  it('rejects an acknowledgement above the bytes sent or below the previous one', () => {
    const link = readyLink()
    send(link, 1, 0)
    expect(() => link.arrived(101, 1)).toThrow(SessionViolation)
    expect(link.arrived(60, 1)).toEqual([])
    expect(() => link.arrived(59, 2)).toThrow(/has got 59 of 100 bytes/)
    expect(sequences(link.arrived(100, 2))).toEqual([0])
  })

  it('stalls after 2 x the round trip + 50 ms without progress', () => {
    const link = readyLink()
    expect(link.stallsAt(true)).toBeUndefined()
    send(link, 1, 10)
    expect(link.stallsAt(true)).toBe(10 + 2 * 500 + 50) // No round trip is known yet.
    link.gauge.roundTrip(30, 20)
    expect(link.stallsAt(true)).toBe(10 + 2 * 30 + 50)
    send(link, 1, 60)
    expect(link.stallsAt(true)).toBe(10 + 110) // Sending does not count as progress.
    expect(sequences(link.stall())).toEqual([0, 1])
    expect(link.isStalled).toBe(true)
    expect(link.report().stalls).toBe(1)
    expect(link.stallsAt(true)).toBeUndefined()
  })

  it('does not reclaim fragments that other links took over when it stalled', () => {
    const link = readyLink()
    send(link, 3, 0)
    expect(sequences(link.stall())).toEqual([0, 1, 2])
    expect(sequences(link.underWay())).toEqual([])
    expect(sequences(link.late(0, 1_000))).toEqual([])
    link.arrived(100, 1_000)
    send(link, 2, 1_000)
    expect(sequences(link.underWay())).toEqual([3, 4])
    expect(sequences(link.late(0, 1_000))).toEqual([3, 4])
    expect(sequences(link.stall())).toEqual([3, 4])
    expect(link.flightCount).toBe(4)
    expect(sequences(link.arrived(500, 1_001))).toEqual([1, 2, 3, 4])
    send(link, 1, 1_001)
    expect(sequences(link.underWay())).toEqual([5])
  })

  it('treats one byte of progress as the end of a stall, but not a repeated report', () => {
    const link = readyLink()
    link.gauge.roundTrip(30, 0)
    send(link, 2, 10)
    link.arrived(1, 100)
    expect(link.stallsAt(true)).toBe(100 + 110)
    link.arrived(1, 150)
    expect(link.stallsAt(true)).toBe(100 + 110)
    link.stall()
    link.arrived(1, 220)
    expect(link.isStalled).toBe(true)
    link.arrived(2, 230)
    expect(link.isStalled).toBe(false)
    expect(link.stallsAt(true)).toBe(230 + 110)
    expect(link.report().stalls).toBe(1)
  })

  it('restarts the stall timer when data is sent after an idle period', () => {
    const link = readyLink()
    link.gauge.roundTrip(30, 0)
    send(link, 1, 0)
    link.arrived(100, 30)
    expect(link.stallsAt(true)).toBeUndefined()
    send(link, 1, 5_000)
    expect(link.stallsAt(true)).toBe(5_000 + 110)
  })

  it('fails after 3 x the stall timeout, at least 500 ms, unless something is received', () => {
    const link = readyLink()
    link.gauge.roundTrip(10, 0)
    send(link, 1, 100)
    expect(link.failsAt).toBeUndefined()
    link.stall()
    expect(link.failsAt).toBe(100 + 500)
    link.heard(400)
    expect(link.failsAt).toBe(400 + 500)
    const slow = readyLink()
    slow.gauge.roundTrip(400, 0)
    send(slow, 1, 100)
    slow.stall()
    expect(slow.failsAt).toBe(100 + 3 * 850)
  })

  it('allows four fragments in flight until its path is measured', () => {
    const link = readyLink()
    send(link, 3, 0)
    expect(link.hasRoom).toBe(true)
    send(link, 1, 0)
    expect(link.hasRoom).toBe(false)
    link.arrived(1, 1)
    expect(link.hasRoom).toBe(true)
  })

  it('grows its window with bandwidth x round trip', () => {
    /** Returns how many fragments fit in the window, after `count` arrived together `ms` later. */
    const room = (count: number, ms: number): number => {
      const link = readyLink()
      send(link, count, 0)
      link.arrived(count * FRAGMENT_BYTES, ms)
      let fit = 0
      for (; link.hasRoom; fit++) send(link, 1, ms)
      return fit
    }
    // The window is 4 fragments, plus what the path carries in two round trips, or in one plus 20
    // ms if that is longer.
    expect(room(4, 4)).toBe(4 + 24)
    expect(room(10, 50)).toBe(4 + 20)
    expect(room(20, 50)).toBe(4 + 40)
    expect(room(20, 100)).toBe(4 + 40)
  })

  it('gets half the capacity of its path when degraded', () => {
    const link = readyLink()
    send(link, 20, 0)
    link.arrived(2_000, 50)
    send(link, 1, 50)
    for (let count = 0; count < 3; count++) link.gauge.lost()
    expect(link.isDegraded).toBe(true)
    let fit = 1
    for (; link.hasRoom; fit++) send(link, 1, 50)
    expect(fit).toBe(4 + 20)
  })

  it('is degraded while its path counts as unreliable', () => {
    const link = readyLink(5_000)
    link.heard(4_999)
    expect(link.isDegraded).toBe(true)
    link.heard(5_000)
    expect(link.isDegraded).toBe(false)
  })

  it('is degraded by a round trip above the minimum + 100 ms, by loss, or by a stall', () => {
    const queued = readyLink()
    queued.gauge.roundTrip(10, 0)
    for (let count = 0; count < 200; count++) queued.gauge.roundTrip(110, 1)
    expect(queued.isDegraded).toBe(false)
    for (let count = 0; count < 200; count++) queued.gauge.roundTrip(111, 1)
    expect(queued.isDegraded).toBe(true)
    const lossy = readyLink()
    lossy.gauge.lost()
    expect(lossy.isDegraded).toBe(true)
    const still = readyLink()
    expect(still.isDegraded).toBe(false)
    still.stall()
    expect(still.isDegraded).toBe(true)
  })

  it('accepts nothing before it is ready or while it is stalled', () => {
    const link = readyLink()
    link.phase = 'greeting'
    expect(link.hasRoom).toBe(false)
    link.phase = 'ready'
    expect(link.hasRoom).toBe(true)
    link.stall()
    expect(link.hasRoom).toBe(false)
  })

  it('acknowledges each complete fragment, and a partial one every 10 ms', () => {
    const link = readyLink()
    link.received(40, false, 100)
    expect(link.owesState).toBe(true)
    expect(link.takeReceived(100)).toBe(40)
    expect(link.owesState).toBe(false)
    link.received(10, false, 109)
    expect(link.owesState).toBe(false)
    link.received(10, false, 110)
    expect(link.owesState).toBe(true)
    expect(link.takeReceived(110)).toBe(60)
    link.received(40, true, 111)
    expect(link.owesState).toBe(true)
    expect(link.takeReceived(111)).toBe(100)
    expect(link.report().receivedBytes).toBe(100)
  })

  it('lists fragments in flight for longer than the timeout as late, oldest first', () => {
    const link = readyLink()
    send(link, 1, 0)
    send(link, 1, 10)
    send(link, 1, 20)
    expect(sequences(link.late(15, 14))).toEqual([])
    expect(sequences(link.late(15, 15))).toEqual([0])
    expect(sequences(link.late(15, 34))).toEqual([0, 1])
    link.arrived(100, 34)
    expect(sequences(link.late(15, 100))).toEqual([1, 2])
  })
})
