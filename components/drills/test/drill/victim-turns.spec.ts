import { expect, it } from 'vitest'
import type { DrillNode } from '../../src/drill/drill-node.ts'
import type { Formation } from '../../src/drill/formation.ts'
import { hostsOfThree, turnOf } from '../../src/drill/victim-turns.ts'

it('fails the leader and the follower, each as the active host and as the standby', () => {
  const hosts = [{ name: 'follower' }, { name: 'leader' }] as [DrillNode, DrillNode]
  const turns = [0, 1, 2, 3, 4].map((number) => turnOf(number, { hosts }, hosts[1]))
  expect(turns.map(({ victim, host }) => `${victim.name} fails, ${host.name} runs`)).toEqual([
    'leader fails, leader runs',
    'leader fails, follower runs',
    'follower fails, follower runs',
    'follower fails, leader runs',
    'leader fails, leader runs',
  ])
})

it('takes the lead from the gateway of three nodes, and gives its vote back', async () => {
  const changes: string[] = []
  const command = (_: string, { change, node }: { change: string; node: string }) =>
    changes.push(`${change} ${node}`)
  const nodes = ['one', 'other', 'gateway'].map((id) => ({ id, command }))
  const formation = {
    nodes,
    waitVoters: () => {},
    leader: () => nodes[changes.length === 0 ? 2 : 0],
    wait: async (check: () => Promise<unknown>) => expect(await check()).toBeUndefined(),
  }
  const pair = hostsOfThree(formation as unknown as Formation)
  expect(pair.hosts).toEqual(nodes.slice(0, 2))
  await pair.waitHealthy()
  expect(changes).toEqual(['demote gateway', 'promote gateway'])
})
