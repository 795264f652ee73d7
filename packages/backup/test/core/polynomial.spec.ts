import { expect, it } from 'vitest'
import { choosePolynomial, isIrreducible } from '../../src/core/polynomial.ts'

/** The example in restic's doc/design.rst. */
const EXAMPLE = 0x25b468838dcb75n

it('accepts a polynomial of restic, and refuses products', () => {
  expect(isIrreducible(EXAMPLE)).toBe(true)
  // These are divisible by x + 1, and by x^2 + x + 1.
  expect([EXAMPLE ^ 2n, (7n << 51n) | 7n].map(isIrreducible)).toEqual([false, false])
})

it('tries candidates until one is irreducible', () => {
  const candidates = [0n, EXAMPLE ^ 2n, EXAMPLE]
  expect(choosePolynomial(() => candidates.shift()!)).toBe(EXAMPLE)
})
