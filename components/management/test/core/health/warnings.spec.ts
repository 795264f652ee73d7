import { expect, it } from 'vitest'
import {
  certificateWarning,
  CLOCK_OFF_MS_MIN,
  clockStepWarning,
  clockWarning,
  differenceOf,
} from '../../../src/core/health/warnings.ts'

function said(...aheadsMs: number[]): string | undefined {
  const clocks = aheadsMs.map((aheadMs, index) => ({ peer: `n${index}`, aheadMs }))
  return clockWarning(clocks, 0)?.message
}

it.each([
  [61_000, '61 seconds ahead of'],
  [-599_100, '10 minutes behind'],
  [7_199_000, '2 hours ahead of'],
  [-20_000 * 86_400_000, '55 years behind'],
])('formats %d ms as %s', (ms, words) => {
  expect(differenceOf(ms)).toBe(words)
})

it('names the clock that differs from the majority', () => {
  expect(said()).toBeUndefined()
  expect(said(CLOCK_OFF_MS_MIN - 1)).toBeUndefined()
  expect(said(0, CLOCK_OFF_MS_MIN)).toBe(
    'the clock of n1 is 60 seconds ahead of that of this machine',
  )
  expect(said(600_000, 600_000)).toBe(
    'the clock of this machine is 10 minutes behind that of n0 (2 of 2 members differ)',
  )
})

it('warns of a second of difference only if the measurement cannot explain it', () => {
  const stepOf = (aheadMs: number, errorMs: number): string | undefined =>
    clockStepWarning([{ peer: 'ann', aheadMs, errorMs }])?.message
  expect(stepOf(-1_200, 200)).toBe(
    'the clock of this machine is 1.2 seconds ahead of that of ann, ' +
      "so a guest's clock would jump in a takeover",
  )
  expect(stepOf(1_200, 201)).toBeUndefined()
  expect(stepOf(-4_000, 4_000)).toBeUndefined()
})

it('warns of a certificate that peers refuse as not yet valid', () => {
  expect(certificateWarning({ notBefore: 120 }, 0)).toBeUndefined()
  expect(certificateWarning({ notBefore: 121 }, 0)?.message).toMatch(/valid in 2 minutes$/)
})
