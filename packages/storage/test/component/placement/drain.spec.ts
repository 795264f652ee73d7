import { expect, it } from 'vitest'
import type { VolumeView } from '../../../src/component/commands.ts'
import { replicasAtShutdown, volumeDuties } from '../../../src/component/placement/drain.ts'

it.each([
  [['in-sync', 'in-sync'], ['a', 'b'], {}],
  [['in-sync', 'stale'], ['a'], {}],
  [['in-sync', 'joining'], ['a', 'b'], { waits: ['volume data to be in sync on b'] }],
  [['in-sync', 'full'], ['a', 'b'], { problems: ['volume data is not in sync on b'] }],
  [['in-sync', 'stale'], ['b'], { problems: ['volume data is not in sync on b'] }],
])('a shutdown waits only for replicas that can catch up: %j on %j', (states, nodes, progress) => {
  const copies = states.map((state, index) => ({ node: 'ab'[index], state }))
  const volumes = [{ name: 'data', copies }] as VolumeView[]
  expect(replicasAtShutdown(volumes, nodes)).toEqual({ waits: [], problems: [], ...progress })
})

it.each([
  [false, ['a', 'b']],
  [true, []],
])('a stale replica cannot replace one that goes all of a sudden: %s', async (isSudden, able) => {
  const states = { a: 'in-sync', b: 'stale' }
  const copies = Object.entries(states).map(([node, state]) => ({ node, state, isReached: true }))
  const volumes = [{ name: 'data', copies, copiesMin: 1, copiesWanted: 2 }] as VolumeView[]
  const departure = { node: 'a', state: 'maintenance', isSudden } as never
  const duties = await volumeDuties({} as never, volumes, departure, new AbortController().signal)
  expect(duties).toMatchObject([{ holders: ['a'], candidates: able }])
})
