import { expect, it } from 'vitest'
import { describeProcess } from '../../../src/drill/process/report.ts'

const EMPTY = { windowMs: 2_000, responses: 0, kills: [], replacement: null, powerCut: null }

it('shows the deaths of followers beside as many windows without a fault', () => {
  const kill = { role: 'follower', how: 'kill', node: 'node-3', returnWaitMs: 70 } as const
  const lines = describeProcess({
    ...EMPTY,
    ok: true,
    responses: 900,
    kills: [
      ...[10, 30, 20].map((waitMs) => ({ ...kill, waitMs, usualWaitMs: waitMs + 1 })),
      { ...kill, role: 'leader', how: 'freeze', waitMs: 500, usualWaitMs: 99 },
    ],
    replacement: { afterMs: 17_000, waitMs: 40 },
    powerCut: { countBefore: 900, countAfter: 902 },
  })
  expect(lines.slice(1).map((line) => line.replaceAll(/ {2,}/g, '|'))).toEqual([
    'nothing fails|3|21 ms|31 ms',
    'a follower is killed|3|20 ms|30 ms',
    'a leader is frozen|1|500 ms|500 ms',
    'the node returns|4|70 ms|70 ms',
    'each window with or without a failure lasts 2000 ms',
    'a dead replica was replaced after 17000 ms, and the longest wait was 40 ms',
    'the count was 900 before a power cut, and 902 after it',
    'ok: none of 900 responses over one connection was lost or repeated',
  ])
})

it('leaves out what a failed drill did not reach', () => {
  const lines = describeProcess({ ...EMPTY, ok: false, problem: 'forming: no answer' })
  expect(lines.slice(2)).toEqual(['FAILED: forming: no answer'])
})
