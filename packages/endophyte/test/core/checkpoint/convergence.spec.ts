import { expect, it } from 'vitest'
import { Convergence } from '../../../src/core/checkpoint/convergence.ts'

it('throttles the guest progressively until the deadline', () => {
  const convergence = new Convergence(1_000, 5_000)
  const times = [1_000, 2_250, 3_500, 6_000]
  expect(times.map((at) => convergence.intensityAt(at))).toEqual([0, 0.45, 0.9, 0.9])
  expect(convergence.endsAt).toBe(6_000)
})

it('has converged while a checkpoint fills at most 5% of the buffer', () => {
  const convergence = new Convergence(0, 5_000)
  expect(convergence.isReached).toBe(false)
  convergence.arrived(0.051)
  expect(convergence.isReached).toBe(false)
  convergence.arrived(0.05)
  expect(convergence.isReached).toBe(true)
  convergence.arrived(0.06)
  expect(convergence.isReached).toBe(false)
})
