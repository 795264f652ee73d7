import type { CommandContext } from '@mycelium/component/cli'
import { KeyValueClosedError } from '@mycelium/interface/errors'
import { expect, it } from 'vitest'
import { followRoll } from '../../../src/component/roll/follow.ts'

function followAfter(...errors: Error[]): Promise<string> {
  const context = { signal: new AbortController().signal } as CommandContext
  const poll = () => (errors.length > 0 ? Promise.reject(errors.shift()) : Promise.resolve('done'))
  return followRoll(context, () => 0, poll)
}

it('goes on if its daemon stops for a try in the middle of a request', async () => {
  expect(await followAfter(new KeyValueClosedError())).toBe('done')
})

it('ends at any other error', async () => {
  await expect(followAfter(new Error('broken'))).rejects.toThrow('broken')
})
