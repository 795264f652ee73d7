import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { partnersOf } from '../../src/component/partners.ts'
import { MEMBERS_MAX } from '../../src/constants.ts'

const full = Array.from({ length: 100 }, (_, index) => `n${index}` as NodeId)
const deciders = full.slice(-4)
const cardsOf = (nodes: readonly NodeId[], log: string | undefined) =>
  new Map(nodes.map((node) => [node, { log }]))

it('a node without a log links to the founders, and to all once a full node has a log', () => {
  const input = { log: undefined, deciders: [], full }
  const founders = full.slice(0, MEMBERS_MAX)
  expect(partnersOf({ ...input, cards: cardsOf(full, undefined) })).toEqual(founders)
  expect(partnersOf({ ...input, cards: cardsOf(['light' as NodeId], 'log') })).toEqual(founders)
  expect(partnersOf({ ...input, cards: cardsOf(full.slice(0, 1), 'log') })).toEqual(full)
})

it('a follower links to the members, and to all once an honest member has another log', () => {
  const input = { log: 'old', deciders, full }
  expect(partnersOf({ ...input, cards: cardsOf(deciders, 'old') })).toEqual(deciders)
  expect(partnersOf({ ...input, cards: cardsOf(deciders.slice(0, 1), 'new') })).toEqual(deciders)
  expect(partnersOf({ ...input, cards: cardsOf(deciders.slice(0, 2), 'new') })).toEqual(full)
})
