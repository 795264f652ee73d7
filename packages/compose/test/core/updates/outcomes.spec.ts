import type { UnixMs } from '@mycelium/interface'
import { expect, it } from 'vitest'
import type { GuardedChange } from '../../../src/core/updates/guarded-change.ts'
import { outcomesAfter } from '../../../src/core/updates/outcomes.ts'

const NOW = 0 as UnixMs
const LONG = 'x'.repeat(90)

it.each([
  ['a short cause with a period', 'web is unhealthy', 'web is unhealthy.'],
  ['a long cause at a word', `${LONG} is compromised`, `${LONG} is…`],
  ['a long cause at a word that just fits', `${LONG} unhealthy again`, `${LONG} unhealthy…`],
  ['a single long word at the limit', LONG + LONG, `${'x'.repeat(100)}…`],
])('ends %s', (_, cause, shown) => {
  const change: GuardedChange = {
    ...{ id: '1', begunAt: NOW, step: 'report', starts: 1, failures: 0 },
    candidate: { kind: 'commit', label: 'the commit 1', keys: ['1'] },
    causes: [cause],
    outcome: 'returned',
  }
  expect(outcomesAfter({}, 'shop', change, NOW).last.message).toContain(`failed: ${shown} It runs`)
})
