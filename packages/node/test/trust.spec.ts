import type { Judge } from '@mycelium/component'
import { identityScoreOf } from '@mycelium/consensus'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { type JudgeSource, scoresBy, trustBy } from '../src/trust.ts'

const node = 'node' as NodeId

it.each([0, 1, 101, 1_000])('a handshake scores %i trust points as the log does', (points) => {
  const judge = { standingOf: () => ({ points }) } as unknown as Judge
  expect(scoresBy(() => judge).consensusOf(node)).toBe(identityScoreOf(points))
})

it('there is no consensus score while no judge is running', () => {
  expect(scoresBy(() => undefined).consensusOf(node)).toBeUndefined()
})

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
