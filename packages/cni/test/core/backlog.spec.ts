import { expect, it } from 'vitest'
import { BACKLOG_BYTES_MAX, BACKLOG_BYTES_MIN, BACKLOG_MS_MAX } from '../../src/constants.ts'
import { Backlog } from '../../src/core/backlog.ts'

it('admits bytes up to its limit, and more once they are delivered', () => {
  const backlog = new Backlog()
  const arrived = backlog.admit(BACKLOG_BYTES_MAX, 0)
  expect(backlog.admit(1, 0)).toBeUndefined()
  arrived?.(1)
  expect(backlog.admit(BACKLOG_BYTES_MAX, 1)).toBeDefined()
})

it('lowers its limit while the oldest bytes have waited much longer than a round trip', () => {
  const backlog = new Backlog()
  backlog.admit(1, 0)?.(300)
  backlog.admit(1, 1_000)
  const late = 1_300 + BACKLOG_MS_MAX + 1
  expect(backlog.admit(BACKLOG_BYTES_MIN - 1, late)).toBeDefined()
  expect(backlog.admit(1, late)).toBeUndefined()
  expect(backlog.admit(1, late - 1)).toBeDefined()
})
