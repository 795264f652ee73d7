import { expect, it } from 'vitest'
import { checkRange, checkRealRange } from '../src/check-range.ts'

it.each([checkRange, checkRealRange])('$name allows both bounds and nothing beyond', (check) => {
  for (const value of [1, 5]) expect(() => check('count', value, [1, 5])).not.toThrow()
  for (const value of [0, 6, NaN]) expect(() => check('count', value, [1, 5])).toThrow(RangeError)
})

it('only checkRealRange allows fractions', () => {
  expect(() => checkRealRange('ms', 1.5, [1, 5])).not.toThrow()
  expect(() => checkRange('ms', 1.5, [1, 5])).toThrow('ms must be an integer in 1..5, got 1.5')
})
