import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import {
  AddressHolder,
  LATE_ANNOUNCEMENT_MS,
  type Standing,
} from '../../src/core/address-holder.ts'
import { arpFrame, readArp } from '../../src/core/ethernet.ts'

const self = { mac: '02:00:00:00:00:01', address: '192.0.2.9' }
const data = new Uint8Array(60)
const holderAt = (epoch?: bigint): AddressHolder =>
  new AddressHolder(self, { epoch, wasHeld: true })
const kindsOf = (frames: readonly Uint8Array[]): string[] =>
  frames.map((frame) => readArp(frame)?.by.address ?? 'data')

function announcementOf(epoch?: bigint): Uint8Array {
  return holderAt(epoch).send([], 'timely', 0)[0] ?? expect.unreachable()
}

it('probes first, unless the address was held', () => {
  const probing = new AddressHolder(self, { epoch: 1n })
  expect(kindsOf(probing.send([], 'timely', 0))).toEqual(['0.0.0.0'])
  expect(kindsOf(holderAt(1n).send([data], 'timely', 0))).toEqual([self.address, 'data'])
})

it('defends an address that it has not probed, and probes after it has yielded', () => {
  const holder = holderAt(1n)
  holder.send([], 'timely', 0)
  const other = { ...self, mac: '02:00:00:00:00:02' }
  const conflict = arpFrame('request', other, other).subarray(4)
  expect(holder.hear(conflict, 'timely', 1)).toEqual([announcementOf(1n)])
  expect(holder.hear(conflict, 'timely', 2)).toEqual([])
  expect(holder.state).toEqual({ is: 'taken', by: other.mac })
  expect(kindsOf(holder.send([], 'timely', holder.nextDeadline()))).toEqual(['0.0.0.0'])
})

it('announces itself every 10 s, and often while its lease is late', () => {
  const holder = holderAt(1n)
  let now = 0
  for (; now < 20_000; now = holder.nextDeadline()) holder.send([], 'timely', now)
  holder.send([], 'timely', now)
  expect(holder.nextDeadline()).toBe(now + 10_000)
  expect(kindsOf(holder.send([data], 'late', now + 1_000))).toEqual([self.address, 'data'])
  expect(holder.nextDeadline()).toBe(now + 1_000 + LATE_ANNOUNCEMENT_MS)
})

it.each([
  [1n, [self.address]],
  [undefined, []],
])('with epoch %s, it ends its traffic with %j and stays silent', (epoch, last) => {
  const holder = holderAt(epoch)
  holder.send([data], 'timely', 0)
  expect(kindsOf(holder.send([data], 'silent', 1))).toEqual(last)
  expect(holder.send([data], 'silent', 60_000)).toEqual([])
  expect(holder.nextDeadline()).toBe(Infinity)
})

it.each([
  [6n, 'timely', true],
  [5n, 'late', false],
  [4n, 'late', false],
  [undefined, 'timely', false],
  [undefined, 'late', true],
] as const)('an announcement of epoch %s deposes a %s holder of 5: %s', (epoch, standing, is) => {
  const holder = holderAt(5n)
  holder.send([], standing, 0)
  holder.hear(announcementOf(epoch), standing, 1)
  expect(holder.isDeposed).toBe(is)
  expect(kindsOf(holder.send([data], standing, 1)).includes('data')).toBe(!is)
})

/** A gateway's holder on a port of the switch. */
interface Station {
  readonly holder: AddressHolder
  standing: Standing
  isPlugged: boolean
}

/**
 * Lets a deposed holder return at a random time, and in any state. It hears of its loss from the
 * grantor soon, late or never. The switch sends the address's frames to the port that spoke last.
 */
function returnOfDeposed(seed: number): { wrongForMs: number; holders: Station[] } {
  const random = createSeededRandom(seed)
  const clock = createVirtualClock()
  const old: Station = { holder: holderAt(1n), standing: 'timely', isPlugged: true }
  const next: Station = { holder: holderAt(2n), standing: 'silent', isPlugged: true }
  let port = old
  let wrongForMs = 0
  const send = (from: Station, frames: readonly Uint8Array[]): void => {
    const to = from === old ? next : old
    for (const frame of from.holder.send(frames, from.standing, clock.now())) {
      if (!from.isPlugged) continue
      port = from
      if (!to.isPlugged || readArp(frame) === undefined) continue
      clock.schedule(clock.now() + 1 + random.below(20), () => {
        send(to, to.holder.hear(frame, to.standing, clock.now()))
      })
    }
  }
  const backAt = 1_500 + random.below(random.below(2) ? 3_000 : 30_000)
  const toldAt = backAt + random.below(random.below(2) ? 300 : 6_000)
  const hasLocalHost = random.below(2) === 0
  const nextLateAt = 1_400 + random.below(40_000)
  while (clock.now() < backAt + 3_000) {
    const now = clock.now()
    old.isPlugged = now < 1_000 || now >= backAt
    const late = hasLocalHost || now >= backAt + 100 ? 'late' : 'silent'
    old.standing = now >= toldAt ? 'silent' : now < 3_500 ? 'timely' : late
    next.standing = now < 1_400 ? 'silent' : now < nextLateAt ? 'timely' : 'late'
    // Only the old holder has traffic, so that no frame of the guest corrects the switch.
    send(old, random.below(3) === 0 ? [data] : [])
    send(next, [])
    if (now >= 1_400 && port === old) wrongForMs += 25
    clock.advanceSync(25)
  }
  return { wrongForMs: port === old ? Infinity : wrongForMs, holders: [old, next] }
}

describe('when a deposed holder returns', () => {
  it('the switch soon points to the newer one, which alone goes on', () => {
    for (let seed = 0; seed < shortOrLong(200, 10_000); seed++) {
      const { wrongForMs, holders } = returnOfDeposed(seed)
      const speaking = holders.map(({ holder, standing }) => {
        return !holder.isDeposed && standing !== 'silent'
      })
      expect({ seed, speaking }).toEqual({ seed, speaking: [false, true] })
      expect(wrongForMs, `seed ${seed}`).toBeLessThanOrEqual(1_100)
    }
  })
})
