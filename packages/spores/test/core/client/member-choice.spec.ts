import type { NodeId } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { MemberChoice } from '../../../src/core/client/member-choice.ts'

const NODES = ['a', 'b', 'c', 'd'] as NodeId[]

describe('member selection', () => {
  it('picks at random among all members', () => {
    const random = createSeededRandom(1)
    const picked = Array.from({ length: 100 }, () => new MemberChoice(random).pick(NODES))
    expect(new Set(picked)).toEqual(new Set(NODES))
  })

  it('keeps a member while it works and is reachable', () => {
    const choice = new MemberChoice(createSeededRandom(1))
    const first = choice.pick(NODES)
    for (let round = 0; round < 10; round++) {
      expect(choice.pick(NODES)).toBe(first)
      choice.worked()
    }
    const rest = NODES.filter((node) => node !== first)
    expect(rest).toContain(choice.pick(rest))
  })

  it('prefers a member that is reachable and has not failed', () => {
    const preferred = 'c' as NodeId
    const choice = new MemberChoice(createSeededRandom(1))
    expect(choice.pick(NODES, preferred)).toBe(preferred)
    choice.failed(preferred)
    expect(choice.pick(NODES, preferred)).not.toBe(preferred)
    const others = NODES.filter((node) => node !== preferred)
    expect(others).toContain(new MemberChoice(createSeededRandom(1)).pick(others, preferred))
  })

  it('turns to this node once when it becomes a member', () => {
    const self = 'e' as NodeId
    const choice = new MemberChoice(createSeededRandom(1))
    expect(NODES).toContain(choice.pick(NODES, self))
    expect(choice.pick([...NODES, self], self)).toBe(self)
    choice.failed(self)
    const other = choice.pick([...NODES, self], self)
    choice.worked()
    expect(NODES).toContain(other)
    expect(choice.pick([...NODES, self], self)).toBe(other)
  })

  it('picks each member once, then none, then each again', () => {
    const choice = new MemberChoice(createSeededRandom(1))
    for (let round = 0; round < 2; round++) {
      const picked = NODES.map(() => {
        const node = choice.pick(NODES) as NodeId
        choice.failed(node)
        return node
      })
      expect(new Set(picked)).toEqual(new Set(NODES))
      expect(choice.pick(NODES)).toBeUndefined()
    }
    expect(choice.pick([])).toBeUndefined()
  })

  it('clears failures after a success', () => {
    const choice = new MemberChoice(createSeededRandom(1))
    choice.failed(choice.pick(NODES) as NodeId)
    choice.pick(NODES)
    choice.worked()
    const picked = NODES.map(() => {
      const node = choice.pick(NODES) as NodeId
      choice.failed(node)
      return node
    })
    expect(new Set(picked)).toEqual(new Set(NODES))
  })
})

it('returns to this node when its replica works again', () => {
  const choice = new MemberChoice({ below: () => 0 })
  const [self, other] = ['self', 'other'] as [NodeId, NodeId]
  expect(choice.pick([other, self], self)).toBe(self)
  expect(choice.pick([other], undefined)).toBe(other)
  expect(choice.pick([other, self], self)).toBe(self)
})
