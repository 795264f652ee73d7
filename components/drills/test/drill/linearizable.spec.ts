import { expect, it } from 'vitest'
import { unexplainedKey } from '../../src/drill/linearizable.ts'
import type { ClientCall } from '../../src/drill/state-clients.ts'

type Call = Pick<ClientCall, 'kind' | 'value' | 'expected' | 'output'>

const FIRST: Call = { kind: 'put', value: 'a', output: true }
const UNKNOWN: Call = { kind: 'put', value: 'b' }
const REFUSED: Call = { kind: 'cas', expected: 'a', value: 'c', output: false }

it.each<[string, Call[], string | undefined]>([
  ['an old read', [FIRST, { ...UNKNOWN, output: true }, { kind: 'get', output: 'a' }], 'key'],
  ['a write without an answer that is read', [UNKNOWN, { kind: 'get', output: 'b' }], undefined],
  ['one that only makes a comparison fail', [FIRST, UNKNOWN, REFUSED], undefined],
  ['a comparison that fails before it', [FIRST, REFUSED, UNKNOWN], 'key'],
])('%s', (_, calls, key) => {
  const timed = calls.map((call, at) => ({
    ...call,
    client: 'one',
    key: 'key',
    invokedAt: 2 * at,
    returnedAt: 2 * at + 1,
  }))
  expect(unexplainedKey(timed)).toBe(key)
})
