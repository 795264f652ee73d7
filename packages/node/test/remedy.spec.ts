/** Tests the remedies that are appended to error messages. */
import { constants } from 'node:os'
import { withRemedy } from '@mycelium/component'
import { KeyValueUnavailableError } from '@mycelium/interface'
import { explained } from '@mycelium/spores/component'
import { expect, it } from 'vitest'

const cause = Object.assign(new Error('unknown error'), { errno: -constants.errno.EDQUOT })
const error = new Error('it is not kept', { cause })
const WORDS = 'it is not kept: disk quota exceeded. To do: make room on the disk'

it('a disk error is reported exactly once, however it is wrapped', () => {
  expect(withRemedy(error)).toBe(WORDS)
  expect(withRemedy(new Error(WORDS, { cause }))).toBe(WORDS)
})

it('the original failure is reported, not a later cleanup failure', async () => {
  const stack = new AsyncDisposableStack()
  stack.defer(() => Promise.reject(new Error('later')))
  stack.defer(() => Promise.reject(error))
  expect(await stack.disposeAsync().catch(withRemedy)).toBe(WORDS)
})

it('an error for unavailable shared state includes the local disk failure', () => {
  const standing = { phase: 'failed', message: error.message, error } as const
  const told = explained(new KeyValueUnavailableError('no answer'), standing)
  expect(withRemedy(told)).toContain(`${WORDS}, and start the node again`)
})
