import { createSeededRandom } from '@mycelium/simulator'
import { assert, expect, it } from 'vitest'
import { CODE_MEMORY_MS, CODE_TTL_MS, CODES_MAX } from '../../src/constants.ts'
import { CodeTable } from '../../src/core/code-table.ts'

function create() {
  const grant = { isUsed: false }
  const random = createSeededRandom(1)
  const table = new CodeTable<typeof grant>({ random, isUsed: ({ isUsed }) => isUsed })
  const { tag } = table.add(grant, 0) ?? assert.fail()
  const begin = (now = 0) => {
    const attempt = table.begin(tag, now)
    return typeof attempt === 'string' ? assert.fail(attempt) : attempt
  }
  return { table, grant, tag, begin }
}

it('counts a try when it begins, so five parallel ones leave no sixth', () => {
  const { table, tag, begin } = create()
  const tries = Array.from({ length: 5 }, () => begin())
  expect(table.begin(tag, 0)).toBe('locked')
  expect(tries.map((attempt) => attempt.failed())).toEqual([4, 3, 2, 1, 0])
  expect(table.begin(tag, 0)).toBe('locked')
})

it('does not count a right try, and does not forget wrong ones because of it', () => {
  const { table, tag, begin } = create()
  for (let count = 0; count < 5; count++) {
    begin().succeeded()
    begin().failed()
  }
  expect(table.begin(tag, 0)).toBe('locked')
})

it('ends a code after an hour or its use, and advertises it for another day', () => {
  const { table, grant, tag, begin } = create()
  begin(CODE_TTL_MS - 1).succeeded()
  expect(table.begin(tag, CODE_TTL_MS)).toBe('expired')
  grant.isUsed = true
  expect(table.begin(tag, 0)).toBe('used')
  expect(table.begin('????', 0)).toBe('unknown')
  expect(table.tags(CODE_TTL_MS + CODE_MEMORY_MS - 1)).toEqual([tag])
  expect(table.tags(CODE_TTL_MS + CODE_MEMORY_MS)).toEqual([])
})

it('when it is full, replaces an ended code but never an open one', () => {
  const { table, grant, tag } = create()
  const add = () => table.add({ isUsed: false }, 0)
  for (let count = 1; count < CODES_MAX; count++) expect(add()).toBeDefined()
  expect(add()).toBeUndefined()
  grant.isUsed = true
  expect(add()).toBeDefined()
  expect(table.tags(0)).toHaveLength(CODES_MAX)
  expect(table.tags(0)).not.toContain(tag)
})
