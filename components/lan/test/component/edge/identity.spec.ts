import { expect, it } from 'vitest'
import { decodeEdgeToken, encodeEdgeToken } from '../../../src/component/edge/identity.ts'

const roster = { fullNodes: [], members: [], revoked: [] }
const IDENTITY = { version: 1, seed: 'ab'.repeat(32), address: '203.0.113.7', roster } as const

it('reads a token that a terminal has wrapped', () => {
  const token = encodeEdgeToken(IDENTITY)
  expect(decodeEdgeToken(`${token.slice(0, 80)}\r\n${token.slice(80)}\n`)).toEqual(IDENTITY)
})

it('refuses a truncated token, and one for joining', () => {
  expect(() => decodeEdgeToken(encodeEdgeToken(IDENTITY).slice(0, -9))).toThrow(/truncated/)
  expect(() => decodeEdgeToken('myc1_abc')).toThrow(/no token for an edge/)
})
