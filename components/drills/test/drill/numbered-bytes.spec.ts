import { expect, test } from 'vitest'
import { areNumbered, numberedBytes } from '../../src/drill/numbered-bytes.ts'

test('bytes match only at their own offset, at any alignment', () => {
  const bytes = numberedBytes(1_024, 64)
  expect(areNumbered(bytes, 1_024)).toBe(true)
  expect(areNumbered(bytes.subarray(3), 1_027)).toBe(true)
  expect(areNumbered(bytes, 1_028)).toBe(false)
})
