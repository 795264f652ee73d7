import { expect, it } from 'vitest'
import {
  describeSoak,
  describeStep,
  describeUpgrade,
  judgeSoak,
  type StepReport,
  sumOfWaits,
} from '../../../src/drill/maintenance/report.ts'

const waits = { requests: 100, late: 3, longestMs: 2_300 }
const standby = { samples: 40, withoutStandby: 0, unprotectedMs: 4_200, unobservedMs: 900 }
const step: StepReport = { kind: 'drain', what: 'it was drained', durationMs: 10_000, ...waits }
const soak = (late: number) =>
  judgeSoak(
    { ok: true, steps: [step], client: { ...waits, requests: 36_000, late } },
    { aim: 99.9, seed: 1 },
  )

it('passes a soak at its aim, and fails it with one more late answer', () => {
  expect(describeSoak(soak(36))).toEqual([
    'the longest wait of the client was 2.3 s',
    '99.9 % of 36000 requests were answered within 2 s',
    '  drain: 3 late in 1 step, the longest wait 2.3 s',
    '  between steps: 33 late',
    'ok: no acknowledged write was lost in 1 step',
  ])
  expect(soak(37)).toMatchObject({ ok: false, promptPercent: 99.897 })
})

it('counts the late answers of each kind of step', () => {
  const death = { ...step, kind: 'death' as const, late: 0, longestMs: 1_100 }
  const steps = [step, death, { ...step, late: 9, longestMs: 2_900 }]
  const report = { ok: true, steps, client: { ...waits, late: 12 } }
  expect(describeSoak(judgeSoak(report, { aim: 0, seed: 1 })).slice(2, -1)).toEqual([
    '  drain: 12 late in 2 steps, the longest wait 2.9 s',
    '  death: 0 late in 1 step, the longest wait 1.1 s',
    '  between steps: 0 late',
  ])
})

it('gives no share for a soak that ended early', () => {
  const ended = { ok: false, problem: 'the connection ended', steps: [step], client: null }
  expect(describeSoak(judgeSoak(ended, { aim: 0, seed: 1 }))).toEqual([
    'FAILED: the connection ended',
  ])
})

it('names the step with the longest time without a standby in sync', () => {
  const safe = { ...step, standby: { ...standby, unprotectedMs: 0, unobservedMs: 1_500 } }
  const steps = [safe, { ...step, kind: 'manager' as const, standby }]
  expect(describeUpgrade({ ok: true, steps, client: waits }).slice(1, 3)).toEqual([
    'the longest time without a standby in sync was 4.2 s, in the step manager',
    '  samples were at most 1.5 s apart',
  ])
  expect(describeUpgrade({ ok: true, steps: [safe], client: waits })).toContain(
    'every sample had a standby in sync',
  )
})

it('describes a step, and adds waits up', () => {
  expect(describeStep({ ...step, standby, volumeWaitMs: 5_000 })).toBe(
    'it was drained (10.0 s): the client waited 2.3 s at most, 3 late, the volume 5.0 s, ' +
      'no standby in sync for 4.2 s',
  )
  expect(sumOfWaits([waits, { requests: 1, late: 0, longestMs: 5 }])).toEqual({
    ...waits,
    requests: 101,
  })
})
