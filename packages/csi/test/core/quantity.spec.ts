import { expect, it } from 'vitest'
import { parseQuantity } from '../../src/core/quantity.ts'

// The first five are about the same size; see "Resource Management for Pods and Containers".
it.each([
  ['128974848', 128_974_848],
  ['129e6', 129e6],
  ['129M', 129e6],
  ['128974848000m', 128_974_848],
  ['123Mi', 128_974_848],
  ['1.5Gi', 3 * 2 ** 29],
  ['1Ki', 1_024],
  ['1.1k', 1_100],
  ['1E', 1e18],
  ['1E3', 1_000],
  ['+.5', 1],
  ['1K', undefined],
  ['1GB', undefined],
  ['-1', undefined],
  ['', undefined],
])('%s is %s bytes', (text, bytes) => {
  expect(parseQuantity(text)).toBe(bytes)
})
