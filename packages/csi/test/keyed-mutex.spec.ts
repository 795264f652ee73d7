import { expect, it } from 'vitest'
import { WAITING_MAX } from '../src/constants.ts'
import { KeyedMutex } from '../src/keyed-mutex.ts'

it('a hung volume blocks only its own calls, and limits how many may wait', async () => {
  const [turns, stuck] = [new KeyedMutex(), Promise.withResolvers<void>()]
  const calls = Array.from({ length: WAITING_MAX }, () => turns.take('one', () => stuck.promise))
  await expect(turns.take('one', () => undefined)).rejects.toMatchObject({ status: 'ABORTED' })
  await turns.take('two', () => undefined)
  expect(turns.busy).toEqual(['one'])
  stuck.resolve()
  await Promise.all(calls)
  expect(turns.busy).toEqual([])
})
