import { expect, it } from 'vitest'
import { type HeldDuty, whatIsLost } from '../../src/core/losses.ts'

const duty = (holders: string, needed: number, candidates = '', id?: string): HeldDuty<string> => {
  return {
    holders: [...holders],
    needed,
    candidates: [...candidates],
    waitsFor: 'wait',
    loss: 'loss',
    id,
  }
}

it.each([
  ['enough others hold it', 'a', duty('abc', 2), [], []],
  ['a candidate can take over', 'a', duty('ab', 2, 'c'), [], ['wait']],
  ['nobody can', 'a', duty('ab', 2), ['loss'], []],
  ['a holder is no second candidate', 'a', duty('ab', 2, 'ab'), ['loss'], []],
  ['another drained machine does not count', 'ac', duty('abc', 2, 'c'), ['loss'], []],
])('%s', (_, leaving, given, losses, waits) => {
  expect(whatIsLost([...leaving], [given])).toMatchObject({ losses, waits })
})

it('lets duties with one id share their candidates', () => {
  const duties = [
    duty('a', 1, '', 'mount/x'),
    duty('a', 1, '', 'mount/y'),
    duty('', 0, 'b', 'mount/x'),
  ]
  expect(whatIsLost(['a'], duties)).toEqual({
    losses: ['loss'],
    waits: ['wait'],
    moving: ['mount/x'],
  })
})
