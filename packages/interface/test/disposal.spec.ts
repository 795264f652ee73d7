import { expect, it } from 'vitest'
import { AsyncDisposableStack } from '../src/disposal.ts'

it('the released AsyncDisposableStack is the global class', () => {
  expect(AsyncDisposableStack).toBe(globalThis.AsyncDisposableStack)
})
