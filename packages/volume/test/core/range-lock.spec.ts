import { expect, it } from 'vitest'
import { RangeLock, type RangeUse } from '../../src/core/range-lock.ts'

const use = (start: number, end: number, isExclusive = true): RangeUse => ({
  start,
  end,
  isExclusive,
})

it('grants a range immediately if it overlaps nothing, or if all overlaps are shared', () => {
  const lock = new RangeLock()
  expect(lock.enter(use(0, 4))).toBe(true)
  expect(lock.enter(use(4, 8, false))).toBe(true)
  expect(lock.enter(use(6, 9, false))).toBe(true)
  expect(lock.enter(use(9, 9))).toBe(true)
  expect(lock.enter(use(3, 5, false))).toBe(false)
  expect(lock.enter(use(8, 10))).toBe(false)
})

it('returns the waiters that can proceed once their last blocker has left', () => {
  const lock = new RangeLock()
  const [a, b, both, beside] = [use(0, 2), use(2, 4), use(1, 3), use(0, 1)]
  expect([a, b, both].map((each) => lock.enter(each))).toEqual([true, true, false])
  expect(lock.leave(a)).toEqual([])
  expect(lock.enter(beside)).toBe(true)
  expect(lock.leave(b)).toEqual([both])
  expect(lock.leave(both)).toEqual([])
  expect(lock.leave(beside)).toEqual([])
  expect(lock.enter(use(0, 9))).toBe(true)
})

it('does not let a request overtake a waiter that it would block', () => {
  const lock = new RangeLock()
  const [reader, writer, late] = [use(0, 4, false), use(0, 4), use(0, 4, false)]
  expect([reader, writer, late].map((each) => lock.enter(each))).toEqual([true, false, false])
  expect(lock.leave(reader)).toEqual([writer])
  expect(lock.leave(writer)).toEqual([late])
})
