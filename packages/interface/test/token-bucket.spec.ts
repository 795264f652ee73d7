import { expect, test } from 'vitest'
import { TokenBucket } from '../src/token-bucket.ts'

test('allows a burst, then limits to the rate', () => {
  const bucket = new TokenBucket({ bytesPerSecond: 1_000, burstBytes: 300 })
  expect(bucket.take(300, 0)).toBe(true)
  expect(bucket.take(1, 0)).toBe(false)
  expect(bucket.take(100, 99)).toBe(false)
  expect(bucket.take(100, 100)).toBe(true)
  expect(bucket.take(1, 100)).toBe(false)
})

test('an idle period never accumulates more than one burst', () => {
  const bucket = new TokenBucket({ bytesPerSecond: 1_000, burstBytes: 300 })
  expect(bucket.take(300, 0)).toBe(true)
  expect(bucket.take(301, 60_000)).toBe(false)
  expect(bucket.take(300, 60_000)).toBe(true)
})

test('a clock that goes backwards neither adds nor removes tokens', () => {
  const bucket = new TokenBucket({ bytesPerSecond: 1_000, burstBytes: 300 })
  expect(bucket.take(300, 500)).toBe(true)
  expect(bucket.take(1, 100)).toBe(false)
  expect(bucket.take(100, 200)).toBe(true)
})

test('lends any amount, and refuses more until the debt is paid at the current rate', () => {
  const bucket = new TokenBucket({ bytesPerSecond: 1_000, burstBytes: 300 })
  expect(bucket.borrow(1_300, 0)).toBe(true)
  expect([bucket.readyAt, bucket.borrow(1, 999)]).toEqual([1_000, false])
  bucket.setLimit({ bytesPerSecond: 2_000, burstBytes: 300 }, 500)
  expect([bucket.readyAt, bucket.borrow(1, 750)]).toEqual([750, true])
})
