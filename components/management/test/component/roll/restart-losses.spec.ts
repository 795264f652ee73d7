import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { lostByRestart } from '../../../src/component/roll/restart-losses.ts'

const NODES = ['a', 'b', 'c']

/** Returns what the restart of `a` waits for, under a volume that can be used with one replica. */
async function waitsWith(holders: string[], { away = '', accepted = [] as string[] } = {}) {
  const duty = { holders, needed: 1, candidates: NODES, waitsFor: 'sync', loss: { name: 'volume' } }
  const context = {
    call: () => {},
    workload: { beforeLeaving: () => [duty] },
    primary: { members: () => ({ members: [] }) },
    members: () => NODES.map((node) => ({ node, state: node === away ? 'away' : 'active' })),
  }
  return (await lostByRestart(context as never, { node: 'a' as NodeId, accepted }, {})).waits
}

it('waits for every other replica that can catch up, unless the loss is accepted', async () => {
  expect(await waitsWith(['a', 'b'])).toEqual(['sync'])
  expect(await waitsWith(['b', 'c'])).toEqual([])
  expect(await waitsWith(['a', 'b'], { away: 'c' })).toEqual([])
  expect(await waitsWith(['a', 'b'], { accepted: ['volume'] })).toEqual([])
})
