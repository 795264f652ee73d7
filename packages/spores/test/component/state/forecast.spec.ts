import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { forecastVotes } from '../../../src/component/state/forecast.ts'

/** Returns the cases, among single nodes and `ab`, that take the majority. */
async function fatal(
  voters: string,
  { away = '', full = '', mayDie = undefined as string | undefined } = {},
) {
  const members = [...'abcde'].map((node) => ({
    node,
    role: voters.includes(node) ? 'voter' : 'learner',
  }))
  const context = {
    fabric: { nodeId: 'x' },
    mesh: { isReachable: (n: string) => n !== away },
    hasDiskFault: (n: string) => n === full,
  }
  const pair = mayDie === undefined ? undefined : { mayDie: [...mayDie] }
  const primary = { members: async () => ({ members }), status: () => ({ pair }) }
  const forecast = await forecastVotes(context as never, primary as never, {})
  const cases = ['a', 'b', 'c', 'ab']
  return cases.filter((gone) => forecast.without(new Set([...gone] as NodeId[])).length > 0)
}

it('a majority of the voters must remain', async () => {
  expect(await fatal('a')).toEqual(['a', 'ab'])
  expect(await fatal('abc')).toEqual(['ab'])
  expect(await fatal('abc', { away: 'c' })).toEqual(['a', 'b', 'ab'])
  expect(await fatal('abc', { full: 'c' })).toEqual(['a', 'b', 'ab'])
  expect(await fatal('abcde')).toEqual([])
})

it('a witness counts only as far as the two voters have checked it', async () => {
  expect(await fatal('ab', { mayDie: 'ab' })).toEqual(['ab'])
  expect(await fatal('ab', { mayDie: 'b' })).toEqual(['a', 'ab'])
  await expect(fatal('ab')).rejects.toThrow('run this on a or b')
})
