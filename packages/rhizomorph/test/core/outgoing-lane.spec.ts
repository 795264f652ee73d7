import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { OutgoingLane } from '../../src/core/outgoing-lane.ts'
import { MESSAGES_AHEAD_MAX } from '../../src/core/session-constants.ts'
import type { Fragment, OutgoingMessage } from '../../src/core/session-types.ts'
import { message } from './session-rig.ts'

const FRAGMENT_BYTES = 10

function laneOf(windowBytes: number): OutgoingLane<OutgoingMessage> {
  return new OutgoingLane({ priority: 'bulk', windowBytes, fragmentBytes: FRAGMENT_BYTES })
}

/** Returns a lane that has accepted messages of these sizes. */
function laneWith(windowBytes: number, sizes: readonly number[]): OutgoingLane<OutgoingMessage> {
  const lane = laneOf(windowBytes)
  for (const bytes of sizes) {
    lane.push(message(bytes))
    lane.accept()
  }
  return lane
}

/** Takes up to `countMax` fragments from the lane. */
function take(lane: OutgoingLane<OutgoingMessage>, countMax = Infinity): Fragment[] {
  const taken: Fragment[] = []
  for (let next = lane.next(); next !== undefined; next = lane.next()) {
    lane.taken(next)
    taken.push(next)
    if (taken.length === countMax) break
  }
  return taken
}

const names = (fragments: readonly Fragment[]): string[] =>
  fragments.map(({ sequence, offset, size }) => `${sequence}/${offset}+${size}`)

const delivered = (count: number, consumedBytes = 0) => ({ delivered: count, consumedBytes })

describe('outgoing lane', () => {
  it('splits messages at multiples of the fragment size, in order', () => {
    const lane = laneWith(100, [25, 10, 1])
    expect(names(take(lane))).toEqual(['0/0+10', '0/10+10', '0/20+5', '1/0+10', '2/0+1'])
    expect(lane.next()).toBeUndefined()
  })

  it('counts data that was accepted but not yet sent', () => {
    const lane = laneWith(100, [25, 10])
    expect(lane.unsentBytes).toBe(35)
    const [first] = take(lane, 1)
    expect(lane.unsentBytes).toBe(25)
    if (first !== undefined) lane.lost(first)
    expect(lane.unsentBytes).toBe(25)
    take(lane)
    expect(lane.unsentBytes).toBe(0)
    lane.acknowledge(delivered(2))
    expect(lane.unsentBytes).toBe(0)
  })

  it('returns the bytes of a fragment without copying, across any message parts', () => {
    const whole = Uint8Array.from({ length: 25 }, (_, index) => index)
    const cuts = [0, 3, 3, 12, 21, 25]
    const parts = cuts.slice(1).map((end, index) => whole.subarray(cuts[index], end))
    const lane = laneOf(100)
    const split: OutgoingMessage = { priority: 'bulk', bytes: 25, parts }
    lane.push(split)
    lane.accept()
    const frames = take(lane).map((fragment) => lane.frame(fragment))
    expect(frames.map(({ frame }) => Buffer.concat(frame.parts))).toEqual(
      [0, 10, 20].map((from) => Buffer.from(whole.subarray(from, from + 10))),
    )
    expect(frames.every(({ message: owner }) => owner === split)).toBe(true)
    expect(
      frames.flatMap(({ frame }) => frame.parts).every(({ buffer }) => buffer === whole.buffer),
    ).toBe(true)
  })

  it('resends lost fragments first, in message order, until they have arrived', () => {
    const lane = laneWith(100, [30, 20, 10])
    const [a, b, c, d] = take(lane, 4)
    if (a === undefined || b === undefined || c === undefined || d === undefined) throw new Error()
    for (const fragment of [d, b, a, b]) lane.lost(fragment)
    lane.arrived(b)
    lane.lost(c)
    lane.arrived(c)
    lane.lost(c) // This is ignored, since it arrived over another link.
    expect(lane.isOpen(a)).toBe(true)
    expect(lane.isOpen(b)).toBe(false)
    expect(names(take(lane))).toEqual(['0/0+10', '1/0+10', '1/10+10', '2/0+10'])
    expect(lane.resentBytes).toBe(20)
  })

  it('resends a fragment after every loss, and speculatively only once per transmission', () => {
    const lane = laneWith(100, [10])
    const [first] = take(lane)
    if (first === undefined) throw new Error('nothing to take')
    expect(lane.rescue(first)).toBe(true)
    expect(lane.rescue(first)).toBe(false) // It is already queued.
    expect(names(take(lane))).toEqual(['0/0+10'])
    expect(lane.rescue(first)).toBe(false) // It was already resent.
    for (let again = 0; again < 3; again++) {
      lane.lost(first)
      expect(names(take(lane))).toEqual(['0/0+10'])
      expect(lane.rescue(first)).toBe(true)
      expect(names(take(lane))).toEqual(['0/0+10'])
      expect(lane.rescue(first)).toBe(false)
    }
    lane.acknowledge(delivered(1))
    lane.lost(first)
    expect(lane.rescue(first)).toBe(false)
    expect(take(lane)).toEqual([])
  })

  it('accepts undelivered data up to the window, and starts a message only with credit', () => {
    const lane = laneOf(50)
    const all = [30, 20, 1].map((bytes) => message(bytes))
    for (const one of all) lane.push(one)
    expect([lane.accept(), lane.accept(), lane.accept()]).toEqual([all[0], all[1], undefined])
    expect(take(lane)).toHaveLength(5)
    expect(lane.acknowledge(delivered(1))).toEqual([all[0]])
    expect(lane.accept()).toBe(all[2])
    expect(take(lane)).toEqual([]) // The message is delivered but not yet consumed.
    lane.acknowledge(delivered(1, 1))
    expect(take(lane)).toHaveLength(1)
  })

  it('ignores a stale acknowledgement: credit never shrinks', () => {
    const lane = laneWith(50, [30, 20])
    take(lane)
    lane.acknowledge(delivered(2, 50))
    expect(lane.acknowledge(delivered(1, 30))).toEqual([])
    expect(lane.acknowledge(delivered(0, 0))).toEqual([])
    expect(lane.acknowledged).toBe(2)
    lane.push(message(50))
    lane.accept()
    expect(take(lane)).toHaveLength(5)
  })

  it('rejects an acknowledgement for more than was completely sent', () => {
    const lane = laneWith(50, [20, 20])
    expect(() => lane.acknowledge(delivered(1))).toThrow(/acknowledges 1 of 0/)
    take(lane, 1)
    expect(() => lane.acknowledge(delivered(1))).toThrow(/acknowledges 1 of 0/)
    take(lane, 1)
    expect(() => lane.acknowledge(delivered(1, 21))).toThrow(/credit for what/)
    expect(() => lane.acknowledge(delivered(2))).toThrow(/acknowledges 2 of 1/)
  })

  it(`starts at most ${MESSAGES_AHEAD_MAX} messages beyond the first undelivered one`, () => {
    const lane = laneWith(
      1e6,
      Array.from({ length: MESSAGES_AHEAD_MAX + 2 }, () => 1),
    )
    expect(take(lane)).toHaveLength(MESSAGES_AHEAD_MAX)
    lane.acknowledge(delivered(1))
    expect(take(lane).map(({ sequence }) => sequence)).toEqual([MESSAGES_AHEAD_MAX])
  })

  it('hands back waiting and accepted messages, oldest first', () => {
    const lane = laneOf(30)
    const [begun, accepted, waiting] = [message(20), message(10), message(5)]
    for (const one of [begun, accepted, waiting]) {
      lane.push(one)
      lane.accept()
    }
    take(lane, 1)
    expect(lane.withdraw(accepted)).toBe(false)
    expect(lane.waitingCount).toBe(1)
    expect(lane.takeWaiting()).toEqual([waiting])
    expect(lane.takeAccepted()).toEqual([begun, accepted])
  })

  it('property: sends the same as a reference list of outstanding fragments', () => {
    for (let seed = 1; seed <= 300; seed++) compareWithList(seed)
  })
})

/**
 * Compares the lane with a naive model. Fragments to resend are a sorted list without duplicates,
 * and a message is delivered once all its fragments have arrived and all earlier messages are
 * delivered.
 */
function compareWithList(seed: number): void {
  const random = createSeededRandom(seed, 'outgoing')
  const sizes = Array.from({ length: 12 }, () => 1 + random.below(45))
  const lane = laneWith(1e4, sizes)
  const left = sizes.flatMap((bytes, sequence) =>
    Array.from({ length: Math.ceil(bytes / FRAGMENT_BYTES) }, (_, index) => {
      const offset = index * FRAGMENT_BYTES
      return `${sequence}/${offset}+${Math.min(FRAGMENT_BYTES, bytes - offset)}`
    }),
  )
  const all = [...left]
  let again: string[] = []
  const open = new Map<string, Fragment>()
  const arrived = new Set<string>()
  let done = 0
  while (done < sizes.length) {
    const name = [...open.keys()][random.below(Math.max(1, open.size))]
    const fragment = name === undefined ? undefined : open.get(name)
    const action = random.below(4)
    if (name === undefined || fragment === undefined || action === 0) {
      const [next] = take(lane, 1)
      const expected = again.shift() ?? left.shift()
      expect(next === undefined ? undefined : names([next])[0], `seed ${seed}`).toBe(expected)
      if (next !== undefined && expected !== undefined) open.set(expected, next)
    } else if (action === 1) {
      lane.lost(fragment)
      if (!again.includes(name)) again.push(name)
      again.sort((one, other) => all.indexOf(one) - all.indexOf(other))
    } else {
      lane.arrived(fragment)
      open.delete(name)
      arrived.add(name)
      again = again.filter((other) => other !== name)
    }
    const isThere = (sequence: number): boolean =>
      all.every((other) => !other.startsWith(`${sequence}/`) || arrived.has(other))
    while (done < sizes.length && isThere(done)) done++
    if (random.below(3) === 0) lane.acknowledge(delivered(done))
  }
  lane.acknowledge(delivered(done))
  expect(take(lane), `seed ${seed}`).toEqual([])
  expect(lane.acknowledgedBytes).toBe(sizes.reduce((sum, bytes) => sum + bytes, 0))
}
