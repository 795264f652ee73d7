import { type KeyRange, type Mutation, TRANSACTION_MUTATIONS_MAX } from '@mycelium/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isInternalKey, spareInternalKeys } from '../../../src/core/protocol/internal-keys.ts'
import { isInRange } from '../../../src/core/collections/key-order.ts'

const STEMS = ['', 'a', 'l', 'leases', 'leases/', 'leases0', 'm', 'members/', 'p', 'primary/', 'z']
const TEXTS = STEMS.flatMap((stem) => ['', '.', '/x', '\u{10ffff}'].map((end) => stem + end))
const KEYS = TEXTS.filter((key) => key !== '')
const text = fc.constantFrom(...TEXTS)
const range = fc.oneof<fc.Arbitrary<KeyRange>[]>(
  fc.record({ key: fc.constantFrom(...KEYS) }),
  fc.record({ prefix: text }),
  fc.record({ start: text, end: text }),
)

function deletedBy(mutations: readonly Mutation[] = []): string[] {
  return KEYS.filter((key) =>
    mutations.some((one) => one.type === 'delete' && isInRange(one.range, key)),
  )
}

it('a delete removes exactly the keys of clients, or is denied if its range has none', async () => {
  await fc.assert(
    fc.property(range, fc.constantFrom('success', 'failure'), (one, branch) => {
      const asked = [{ type: 'delete', range: one } as const]
      const allowed = spareInternalKeys({ compare: [], success: [], [branch]: asked })
      const expected = deletedBy(asked).filter((key) => !isInternalKey(key))
      expect(typeof allowed === 'string' ? [] : deletedBy(allowed[branch])).toEqual(expected)
    }),
    { numRuns: 2_000 },
  )
})

it('a transaction is denied if its split ranges exceed the limit of mutations', () => {
  const all = { type: 'delete', range: { prefix: '' } } as const
  const of = (length: number): unknown =>
    spareInternalKeys({ compare: [], success: Array.from({ length }, () => all) })
  expect(of(TRANSACTION_MUTATIONS_MAX / 4)).toHaveProperty(
    'success.length',
    TRANSACTION_MUTATIONS_MAX,
  )
  expect(of(TRANSACTION_MUTATIONS_MAX / 4 + 1)).toContain('too many')
})
