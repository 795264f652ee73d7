import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { RateLimiter } from '../src/rate-limiter.ts'

/** Starts a user who asks for `amount` again and again, and returns what it has got so far. */
function greedy(limiter: RateLimiter, amount: number): { total: number } {
  const user = { total: 0 }
  const pacer = limiter.pacerOf(user)
  const admitted = (): void => {
    do user.total += amount
    while (user.total < 1e7 && pacer.admit(amount, admitted))
  }
  if (pacer.admit(amount, admitted)) admitted()
  return user
}

it('users share the rate equally, and idle time saves only one burst', () => {
  const clock = createVirtualClock()
  const limiter = new RateLimiter(clock, 10_000)
  clock.advanceSync(60_000)
  const users = [greedy(limiter, 500), greedy(limiter, 500), greedy(limiter, 500)]
  clock.advanceSync(30_000)
  const sum = users.reduce((all, { total }) => all + total, 0)
  expect(sum).toBeGreaterThanOrEqual(300_000)
  expect(sum).toBeLessThanOrEqual(300_000 + 1_000 + 500)
  for (const { total } of users) expect(total).toBeGreaterThanOrEqual(99_000)
})

it('a request larger than the burst passes, and the next one waits for it', async () => {
  const clock = createVirtualClock({ startMs: 0 })
  const limiter = new RateLimiter(clock, 1_000)
  expect(limiter.take(5_100)).toBeUndefined()
  const next = limiter.take(1)?.then(() => clock.now())
  await clock.runUntilIdle()
  expect(await next).toBe(5_000)
})

it('a new rate applies to users who wait, and one who leaves leaves no timer', () => {
  const clock = createVirtualClock()
  const limiter = new RateLimiter(clock, 1)
  const user = greedy(limiter, 1_000)
  limiter.setRate(10_000)
  clock.advanceSync(1_050)
  expect(user.total).toBe(11_000)
  limiter.leave(user)
  expect(clock.pendingCount).toBe(0)
})
