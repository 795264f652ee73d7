import { expect, it } from 'vitest'
import {
  FAR_SAMPLES,
  MOVED_SAMPLES,
  RoundTripMeter,
} from '../../../src/core/sites/round-trip-meter.ts'

function sample(meter: RoundTripMeter, ms: number, count = 1): number | undefined {
  for (let done = 0; done < count; done++) meter.add('a', ms)
  return meter.results.get('a')
}

it('one short sample shows that a peer is near, and no later one undoes that', () => {
  const meter = new RoundTripMeter()
  expect(sample(meter, 300, FAR_SAMPLES - 1)).toBeUndefined()
  expect(sample(meter, 0.3)).toBe(1)
  expect(sample(meter, 300, 100)).toBe(1)
})

it('a far peer takes many samples, and its result changes only by much', () => {
  const meter = new RoundTripMeter()
  expect(sample(meter, 130, FAR_SAMPLES - 1)).toBeUndefined()
  expect(meter.isMeasured('a')).toBe(false)
  expect(sample(meter, 500)).toBe(130)
  expect(sample(meter, 121)).toBe(130)
  expect(sample(meter, 10)).toBe(10)
  expect(sample(meter, 9)).toBe(9)
})

it('a peer that was away keeps its result until it is measured again', () => {
  const meter = new RoundTripMeter([['a', 1]])
  expect(sample(meter, 1)).toBe(1)
  meter.keepSeries(new Set())
  expect(sample(meter, 50, MOVED_SAMPLES - 1)).toBe(1)
  expect(sample(meter, 50)).toBe(50)
  meter.forget('a')
  expect(meter.results.size).toBe(0)
})
