import { expect, it } from 'vitest'
import {
  CHECKS_MS_MAX,
  LOAD_MS_MAX,
  SILENCE_MS_MAX,
  type TrialReport,
  TrialWatch,
} from '../../src/core/trial-watch.ts'

const HOLD_MS = 1_000
const REPORTS = {
  silent: undefined,
  none: { state: 'none' },
  loading: { state: 'loading' },
  well: { state: 'running' },
  sick: { state: 'running', message: 'sick' },
  failed: { state: 'failed', message: 'broken' },
} satisfies Record<string, TrialReport | undefined>

it.each([
  ['none 0, loading 1, well 5, well 1004, well 1005', 'passed'],
  ['sick 0, well 5, silent 2000, well 2001', 'passed'],
  ['loading 0, failed 1', 'it fails: broken'],
  ['well 0, none 1', 'has restarted'],
  ['well 0, sick 1', 'a check fails: sick'],
  [`sick 0, sick ${CHECKS_MS_MAX - 1}, sick ${CHECKS_MS_MAX}`, 'a check fails: sick'],
  [`loading ${LOAD_MS_MAX - 1}, loading ${LOAD_MS_MAX}`, 'still loading'],
  [`none ${SILENCE_MS_MAX - 1}, silent ${SILENCE_MS_MAX}`, 'nothing answers'],
  [`well 1, silent ${SILENCE_MS_MAX}, silent ${SILENCE_MS_MAX + 1}`, 'has stopped answering'],
])('waits until the last of the reports %s, and then says: %s', (timeline, outcome) => {
  const watch = new TrialWatch(0, HOLD_MS)
  const outcomes = timeline.split(', ').map((entry) => {
    const [name, at] = entry.split(' ')
    return watch.observe(REPORTS[name as keyof typeof REPORTS], Number(at))
  })
  expect(JSON.stringify(outcomes.pop())).toContain(outcome)
  expect(new Set(outcomes)).toEqual(new Set(['waiting']))
})
