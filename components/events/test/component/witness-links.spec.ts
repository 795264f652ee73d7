import { expect, it } from 'vitest'
import { type PairFacts, witnessLinkOf } from '../../src/component/overview/witness-links.ts'

const members = [
  { node: 'ann', role: 'leader' },
  { node: 'bob', role: 'voter' },
  { node: 'cat', role: 'learner' },
]

const linksOf = (pair: object | undefined): unknown[] =>
  ['ann', 'bob', 'cat', 'dan'].map((node) =>
    witnessLinkOf(node, { pair, view: { members } } as PairFacts),
  )

it.for([
  [['ann', 'bob'], undefined, ['up', 'up']],
  [['bob'], { why: 'served', node: 'ann' }, ['up', 'up']],
  [['ann'], { why: 'place-away', node: 'ann' }, ['down', 'up']],
  [[], { why: 'place-away', node: 'ann' }, ['down', 'unknown']],
  [[], { why: 'alone', node: 'ann' }, ['up', 'unknown']],
  [[], { why: 'waiting', node: 'bob' }, ['unknown', 'unknown']],
] as const)('if %j may fail with the limit %j, the links are %j', ([mayDie, limit, links]) => {
  expect(linksOf({ place: 'nas', mayDie, limit })).toEqual([...links, undefined, undefined])
})

it('gives no machine a link if the network has no witness', () => {
  expect(linksOf(undefined).filter(Boolean)).toEqual([])
})
