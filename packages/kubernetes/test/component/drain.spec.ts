import { expect, it } from 'vitest'
import { clusterDuties } from '../../src/component/drain.ts'
import type { BoundPod } from '../../src/core/fence.ts'

const MACHINES = [
  { node: 'a', role: 'server' },
  { node: 'b', role: 'agent' },
] as const

const podOf = (name: string, kind?: string, phase = 'Running'): BoundPod => {
  const ownerReferences = kind ? [{ apiVersion: 'v1', kind, name, uid: '', controller: true }] : []
  return { metadata: { name, namespace: 'x', ownerReferences }, status: { phase } }
}

it('waits for the pods that others can run, and names those that nothing replaces', () => {
  const pods = [
    podOf('web', 'Job'),
    podOf('bare'),
    podOf('log', 'DaemonSet'),
    podOf('done', 'Job', 'Failed'),
  ]
  expect(clusterDuties('b', MACHINES, { pods, volumes: ['pvc-1'] })).toMatchObject([
    { candidates: ['a', 'b'], waitsFor: expect.stringContaining('pods x/web, x/bare,') as string },
    { candidates: [], loss: { message: 'no controller replaces the pod x/bare' } },
    { id: 'mount/pvc-1', needed: 0, candidates: ['a', 'b'] },
  ])
})

it('needs another server, and takes a silent API server for a loss', () => {
  expect(clusterDuties('a', MACHINES, { pods: undefined, volumes: [] })).toMatchObject([
    { candidates: [], loss: { name: 'pods' } },
    { holders: ['a'], needed: 1, loss: { name: 'kubernetes' } },
  ])
})
