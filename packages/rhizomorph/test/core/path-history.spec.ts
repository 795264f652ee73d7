import { expect, it } from 'vitest'
import { PathHistory } from '../../src/core/path-history.ts'

it('a path is unreliable until five minutes after the first of three failures', () => {
  const history = new PathHistory()
  expect(history.unreliableUntil(1)).toBe(-Infinity)
  history.broke(1, 1_000)
  history.broke(1, 2_000)
  history.broke(2, 2_000)
  expect(history.unreliableUntil(1)).toBe(-Infinity)
  history.broke(1, 3_000)
  expect(history.unreliableUntil(1)).toBe(301_000)
  history.broke(1, 400_000)
  expect(history.unreliableUntil(1)).toBe(302_000)
  expect(history.unreliableUntil(2)).toBe(-Infinity)
  history.forget(1)
  expect(history.unreliableUntil(1)).toBe(-Infinity)
})
