import { expect, it } from 'vitest'
import { describeRebalance } from '../../src/drill/rebalance-report.ts'

it('describes each guest and the verdict', () => {
  const figures = { beforePerSecond: 2, afterPerSecond: 3.5, clientGapMs: 900 }
  const guests = [{ name: 'busy-1', node: 'node-2', ...figures, acknowledged: 400, missing: 0 }]
  expect(describeRebalance({ ok: true, moves: [], guests, failures: [] })).toEqual([
    'busy-1 runs on node-2: 2 requests a second before, 3.5 after; its client waited up to 900 ms',
    'ok: the busy guests were separated, and no key was lost',
  ])
  const failed = { ok: false, moves: [], guests: [], failures: ['no move'] }
  expect(describeRebalance(failed)).toEqual(['no move'])
})
