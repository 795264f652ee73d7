import { describe, expect, it } from 'vitest'
import {
  type Entry,
  hasTouchedServices,
  NEXT_STATE,
  type State,
  stateOf,
  stepOnError,
  stepOnResume,
} from '../../../src/component/deploy/states.ts'

/** An entry in each state, as released nodes store it. */
const ENTRIES = {
  preparing: { kind: 'deploy' },
  applying: { kind: 'deploy', step: 'ordered' },
  verifying: { kind: 'update', step: 'applied' },
  'rolling-back': { kind: 'rollback' },
  reverting: { kind: 'revert' },
  publishing: { kind: 'publish' },
} as const satisfies Record<State, Entry>

const running = { state: 'running' }
const stopped = { state: 'stopped' }

it('reads each state from its stored entry', () => {
  expect(Object.values(ENTRIES).map(stateOf)).toEqual(Object.keys(ENTRIES))
})

it.each([
  ['deploy', 'preparing applying verifying'],
  ['update', 'preparing applying verifying'],
  ['rollback', 'rolling-back publishing'],
  ['revert', 'reverting publishing'],
  ['publish', 'publishing'],
] as const)('leads a %s through %s to its end', (kind, expected) => {
  const pathFrom = (state: State | 'ended'): State[] =>
    state === 'ended' ? [] : [state, ...pathFrom(NEXT_STATE[state])]
  expect(pathFrom(stateOf({ kind })).join(' ')).toBe(expected)
})

describe('an interrupted change', () => {
  it.each([
    ['preparing', 'drop', 'wait'],
    ['applying', 'apply', 'wait'],
    ['verifying', 'verify', 'wait'],
    ['rolling-back', 'check-rollback', 'check-rollback'],
    ['reverting', 'revert', 'wait'],
    ['publishing', 'publish', 'publish'],
  ] as const)('that was %s goes on with %s, or with %s without a guest', (state, step, without) => {
    const steps = [running, stopped, undefined].map((guest) =>
      stepOnResume(ENTRIES[state], { guest, hasUndoPoint: true }),
    )
    expect(steps).toEqual([step, without, without])
  })

  it.each(['isRollingBack', 'startsAgain'])('waits in every state while %s', (flag) => {
    const facts = { guest: { ...running, [flag]: true }, hasUndoPoint: false }
    for (const entry of Object.values(ENTRIES)) expect(stepOnResume(entry, facts)).toBe('wait')
  })

  it('is dropped without its guest if it has no undo point to compare', () => {
    expect(stepOnResume(ENTRIES.preparing, { guest: undefined, hasUndoPoint: false })).toBe('drop')
  })

  it('publishes a restored project after its boot, unless it is stopped', () => {
    const steps = [running, { state: 'starting' }, stopped].map((guest) =>
      stepOnResume({ kind: 'publish', isRestored: true }, { guest, hasUndoPoint: false }),
    )
    expect(steps).toEqual(['publish-after-boot', 'publish-after-boot', 'publish'])
  })
})

it.each([
  ['deploy', 'give-up', 'undo'],
  ['update', 'give-up', 'undo'],
  ['rollback', 'fail-unless-rolling-back', 'fail'],
  ['revert', 'fail-unless-rolling-back', 'fail'],
  ['publish', 'fail-unless-rolling-back', 'fail'],
] as const)('follows an error of a %s with %s, and with %s once resumed', (kind, first, later) => {
  const stepsOf = (isResumed: boolean): string[] =>
    (['interruption', 'not-ready', 'other'] as const).map((error) =>
      stepOnError({ kind }, { error, isResumed }),
    )
  expect(stepsOf(false)).toEqual(['leave', first, first])
  expect(stepsOf(true)).toEqual(['leave', 'leave', later])
})

describe('services count as touched', () => {
  const before = { containers: 'a', revertTarget: '1' }
  const same = { ...before, revertsTo: 'older' }

  it('if the engine cannot say, or has begun a new version', () => {
    expect(hasTouchedServices(before, undefined)).toBe(true)
    expect(hasTouchedServices(before, { ...same, revertTarget: '2' })).toBe(true)
    expect(hasTouchedServices(before, same)).toBe(false)
  })

  it('by their containers only where the target of a revert cannot tell', () => {
    const replaced = { ...same, containers: 'b' }
    expect(hasTouchedServices(before, replaced)).toBe(false)
    expect(hasTouchedServices(before, { ...replaced, revertsTo: undefined })).toBe(true)
    expect(hasTouchedServices({ ...before, replacesFailure: true }, replaced)).toBe(true)
    expect(hasTouchedServices({ ...before, replacesFailure: true }, same)).toBe(false)
  })
})
