import { expect, it } from 'vitest'
import { GuestSilence } from '../../src/core/guest-silence.ts'

it('counts from the last new tick of one host to the first new tick of the next', () => {
  const silence = new GuestSilence()
  silence.observe({ tick: 7, errors: 0 }, 'ann', 1_000)
  silence.observe({ tick: 8, errors: 0 }, 'ann', 1_020)
  silence.observe({ tick: 8, errors: 0 }, 'bob', 1_300)
  expect(silence).toMatchObject({ node: 'ann', longestMs: 20 })
  silence.observe({ tick: 9, errors: 1 }, 'bob', 1_500)
  expect(silence).toMatchObject({ node: 'bob', longestMs: 480, errors: 1 })
})
