import { describe, expect, it } from 'vitest'
import type { NodeId } from '@mycelium/interface'
import {
  type Introduction,
  Introductions,
  TOKEN_MS,
  TOKENS_MAX,
  TOKENS_PER_NODE_MAX,
} from '../../src/core/introductions.ts'

const alice = 'alice' as NodeId
const bob = 'bob' as NodeId

function forNode(node: NodeId): Introduction {
  return { node, token: new Uint8Array(32), purpose: 'ram/vm/7' }
}

describe('introductions', () => {
  it('a token is valid once and only for its node; attempts by others do not consume it', () => {
    const tokens = new Introductions()
    const introduction = forNode(alice)
    expect(tokens.add('one', introduction, 0)).toBe(true)
    expect(tokens.take('one', bob, 1)).toBeUndefined()
    expect(tokens.take('two', alice, 1)).toBeUndefined()
    expect(tokens.take('one', alice, 1)).toMatchObject(introduction)
    expect(tokens.take('one', alice, 1)).toBeUndefined()
    expect(tokens.size).toBe(0)
  })

  it('a key cannot be added again while its token is pending', () => {
    const tokens = new Introductions()
    expect(tokens.add('one', forNode(alice), 0)).toBe(true)
    expect(tokens.add('one', forNode(bob), 0)).toBe(false)
    expect(tokens.take('one', bob, 0)).toBeUndefined()
    tokens.take('one', alice, 0)
    expect(tokens.add('one', forNode(bob), 0)).toBe(true)
  })

  it('an expired token is invalid and frees its slot', () => {
    const tokens = new Introductions()
    tokens.add('one', forNode(alice), 5)
    tokens.add('two', forNode(alice), 6)
    expect(tokens.take('one', alice, 5 + TOKEN_MS)).toBeUndefined()
    expect(tokens.size).toBe(1)
    expect(tokens.take('two', alice, 5 + TOKEN_MS)).toBeDefined()
    expect(tokens.add('one', forNode(bob), 5 + TOKEN_MS)).toBe(true)
  })

  it(`holds ${TOKENS_PER_NODE_MAX} tokens per node, without blocking other nodes`, () => {
    const tokens = new Introductions()
    for (let count = 0; count < TOKENS_PER_NODE_MAX; count++) {
      expect(tokens.add(`${count}`, forNode(alice), 0)).toBe(true)
    }
    expect(tokens.add('more', forNode(alice), 0)).toBe(false)
    expect(tokens.add('more', forNode(bob), 0)).toBe(true)
    tokens.take('0', alice, 0)
    expect(tokens.add('again', forNode(alice), 0)).toBe(true)
    expect(tokens.add('later', forNode(alice), TOKEN_MS)).toBe(true)
  })

  it(`holds ${TOKENS_MAX} tokens in total`, () => {
    const tokens = new Introductions()
    const nodeOf = (count: number): NodeId => `node-${count % 64}` as NodeId
    for (let count = 0; count < TOKENS_MAX; count++) {
      expect(tokens.add(`${count}`, forNode(nodeOf(count)), 0)).toBe(true)
    }
    expect(tokens.add('more', forNode(bob), 0)).toBe(false)
    tokens.take('0', nodeOf(0), 0)
    expect(tokens.add('more', forNode(bob), 0)).toBe(true)
  })

  it('a node that loses its authorization loses its tokens; other nodes keep theirs', () => {
    const tokens = new Introductions()
    tokens.add('one', forNode(alice), 0)
    tokens.add('two', forNode(bob), 0)
    tokens.add('three', forNode(alice), 0)
    tokens.drop(alice)
    expect(tokens.size).toBe(1)
    expect(tokens.take('one', alice, 0)).toBeUndefined()
    expect(tokens.take('two', bob, 0)).toBeDefined()
  })
})
