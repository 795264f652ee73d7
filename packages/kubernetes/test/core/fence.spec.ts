import { expect, it } from 'vitest'
import { isToMove, taintsAfter } from '../../src/core/fence.ts'

const metadata = { name: 'a' }
const key = 'node.kubernetes.io/out-of-service'

it("adds and removes its taint without touching others, including an administrator's", () => {
  const own = [{ key: 'disk', effect: 'NoSchedule' }]
  const taints = taintsAfter({ metadata, spec: { taints: own } }, true) ?? []
  expect(taints).toEqual([...own, { key, value: 'fenced', effect: 'NoExecute' }])
  expect(taintsAfter({ metadata, spec: { taints } }, true)).toBeUndefined()
  expect(taintsAfter({ metadata, spec: { taints } }, false)).toEqual(own)
  const spec = { taints: [{ key, value: 'nodeshutdown', effect: 'NoExecute' }] }
  for (const is of [true, false]) expect(taintsAfter({ metadata, spec }, is)).toBeUndefined()
})

it.for([
  [{ operator: 'Exists' }, false],
  [{ key, operator: 'Exists', effect: 'NoExecute' }, false],
  [{ key, value: 'fenced' }, false],
  [{ key, value: 'other' }, true],
  [{ operator: 'Exists', effect: 'NoSchedule' }, true],
  [{ key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute' }, true],
] as const)('a pod that tolerates %j is moved: %s', ([toleration, moves]) => {
  const spec = { tolerations: [toleration] }
  expect(isToMove({ metadata, spec })).toBe(moves)
  expect(isToMove({ metadata, spec, status: { phase: 'Succeeded' } })).toBe(false)
  expect(isToMove({ metadata: { ...metadata, deletionTimestamp: 'now' }, spec })).toBe(true)
})
