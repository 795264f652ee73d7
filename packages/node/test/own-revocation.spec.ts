import { expect, it } from 'vitest'
import { OwnRevocation } from '../src/core/own-revocation.ts'

function believesAfter(refusers: string, authorities: string): boolean {
  const own = new OwnRevocation()
  for (const by of refusers) own.refused({ by, hasFact: false, authorities: [...authorities] })
  return own.isBelieved
}

it.each([
  ['xyz', 'abc', false],
  ['aaa', 'ab', false],
  ['ax', 'abcd', false],
  ['ab', 'abcd', true],
  ['ab', 'abcdefg', false],
  ['abc', 'abcdefg', true],
])('without the fact, refusals by %s among the full nodes %s are believed: %s', (by, all, is) => {
  expect(believesAfter(by, all)).toBe(is)
})

it('believes the signed fact from anybody, until the node has joined again', () => {
  const own = new OwnRevocation()
  own.refused({ by: 'x', hasFact: true, authorities: ['a'] })
  expect(own.isBelieved).toBe(true)
  own.rejoined()
  expect(own.isBelieved).toBe(false)
})

it('forgets the refusal of a node that has accepted it since', () => {
  const own = new OwnRevocation()
  own.refused({ by: 'a', hasFact: false, authorities: ['a', 'b'] })
  own.accepted('a')
  own.refused({ by: 'b', hasFact: false, authorities: ['a', 'b'] })
  expect(own.isBelieved).toBe(false)
})
