import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { checkMoveTarget } from '../../../src/core/placement/move-target.ts'
import type { CopyState } from '../../../src/core/record.ts'

it.each([
  ['in-sync', 1, 'complete', ''],
  ['in-sync in-sync off:stale', 1, 'complete', '2'],
  ['in-sync stale', 1, 'catching-up', ''],
  ['in-sync in-sync joining', 3, 'catching-up', ''],
  ['in-sync off:stale', 1, 'stuck', '1'],
  ['in-sync full failed', 1, 'stuck', '1,2'],
  ['off:in-sync stale stale', 1, 'stuck', '0'],
])('judges the replicas %s, of which %i are required, as %s', (text, least, state, lost) => {
  const words = text.split(' ')
  const copies = words.map((word, at) => {
    return { node: `${at}` as NodeId, state: word.replace('off:', '') as CopyState }
  })
  const isReached = (node: NodeId) => !words[Number(node)]?.startsWith('off:')
  const target = checkMoveTarget(copies, { least, isReached, wereDisksTried: true })
  expect([target.state, target.lost.join()]).toEqual([state, lost])
})

it('gives a disk that was full in an earlier attempt another chance', () => {
  const copies = [
    { node: 'a' as NodeId, state: 'in-sync' },
    { node: 'b' as NodeId, state: 'full' },
  ] as const
  const init = { least: 1, isReached: () => true, wereDisksTried: false }
  expect(checkMoveTarget(copies, init).state).toBe('catching-up')
})
