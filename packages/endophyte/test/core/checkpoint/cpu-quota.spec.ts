import { expect, it } from 'vitest'
import { quotaUs } from '../../../src/core/checkpoint/cpu-quota.ts'

it.each([
  [0, 1, undefined],
  [0.45, 1, 5_500],
  [0.45, 4, 22_000],
  [0.9, 1, 1_000],
  [1, 1, 1_000], // This is the kernel's minimum.
  [1, 8, 1_000],
])('at intensity %d, %d threads get a quota of %j us per 10 ms', (intensity, threads, expected) => {
  expect(quotaUs(intensity, threads)).toBe(expected)
})
