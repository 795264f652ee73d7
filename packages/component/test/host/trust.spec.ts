import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { type JudgeSource, trustBy } from '../../src/host/trust.ts'

const node = 'node' as NodeId

it.each([
  ['trusted', 'unproven'],
  ['barred', 'barred'],
])('a %s node that a component has seen miscompute is %s', (before, rank) => {
  const judge = { standingOf: () => ({ rank: before, points: 100 }) }
  const trust = trustBy({ judge, distrusts: () => true } as unknown as JudgeSource)
  expect(trust.standingOf(node)).toEqual({ rank, points: 100 })
})

it.each([
  [undefined, false, 'unneeded'],
  [undefined, true, 'unknown'],
  [{ approvalOf: () => undefined }, true, 'unknown'],
  [{ approvalOf: () => 'missing' }, false, 'missing'],
])(
  'approves nothing while it knows of a log that it has not read (%#)',
  (judge, hasLog, answer) => {
    const trust = trustBy({ judge, hasLog } as JudgeSource)
    expect(trust.approvalOf?.({ kind: 'release', name: 'mycelium', id: '' })).toBe(answer)
  },
)
