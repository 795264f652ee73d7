import { expect, test } from 'vitest'
import { causeOf, checkpointCostOf, DelayMeter } from '../../../src/core/checkpoint/delay-meter.ts'

const OWN = { lagMs: 100, busyMs: 10, bytes: 9_000_000 }

test.each([
  ['link', [{ busyMs: 20, diskMs: 5, bytes: 1 }]],
  ['cpu', [{ busyMs: 80, diskMs: 5, bytes: 1 }]],
  [
    'standby-disk',
    [
      { busyMs: 20, diskMs: 5, bytes: 1 },
      { busyMs: 80, diskMs: 70, bytes: 1 },
    ],
  ],
  [undefined, []],
])('the cause of a slow checkpoint is %s', (cause, standbys) => {
  expect(causeOf(checkpointCostOf(OWN, standbys))).toBe(cause)
})

test('output counts while it waits, and for ten seconds after', () => {
  const meter = new DelayMeter()
  meter.sent(1_000)
  meter.captured()
  meter.sent(1_200)
  expect(meter.read(1_500).delayMs).toBe(500)
  meter.arrived(checkpointCostOf(OWN, [{ busyMs: 0, diskMs: 0, bytes: 1_200_000 }]), 1_600)
  meter.opened()
  expect(meter.read(10_999)).toEqual({
    delayMs: 600,
    slowdown: 0,
    cause: 'link',
    linkBytesPerSecond: 12_000_000,
  })
  expect(meter.read(11_000)).toEqual({ delayMs: 0, slowdown: 0, linkBytesPerSecond: 12_000_000 })
})

test('the slowdown is the share of time in which the guest is held back', () => {
  const meter = new DelayMeter()
  for (let at = 0; at < 20_000; at += 100) meter.held(at % 400 === 0, at)
  expect(meter.read(20_000).slowdown).toBeCloseTo(0.25, 1)
})
