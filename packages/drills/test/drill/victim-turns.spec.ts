import { expect, it } from 'vitest'
import type { DrillNode } from '../../src/drill/drill-node.ts'
import { turnOf } from '../../src/drill/victim-turns.ts'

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
