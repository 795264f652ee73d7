import { expect, it } from 'vitest'
import { withStep } from '../../src/core/roll.ts'
import {
  finished,
  NO_UPGRADE,
  releaseFor,
  undone,
  type Upgrade,
  type UpgradeChange,
  withRelease,
  withRenewal,
  withRoll,
  withSkipped,
} from '../../src/core/upgrade.ts'

const release = (version: string, id = version) => ({ id, version })
const rolledOut = (now: Upgrade): Upgrade =>
  withRoll(now, { ...now.roll, finished: now.roll.target })
const to = (now: Upgrade, version: string, id?: string) =>
  ok(withRelease(now, release(version, id)))

function ok(change: UpgradeChange): Upgrade {
  if ('refusal' in change) throw new Error(change.refusal)
  return change
}

const AT_TWO = rolledOut(to(NO_UPGRADE, '2.0.0'))

it('returns to the last release that reached all machines', () => {
  expect(ok(undone(AT_TWO)).release).toBeUndefined()
  const repaired = to(to(AT_TWO, '3.0.0'), '3.0.0', 'repaired')
  expect(ok(undone(repaired)).release).toEqual(release('2.0.0'))
  const repeated = ok(undone(ok(undone(repaired))))
  expect(repeated.release).toEqual(release('2.0.0'))
  expect(() => ok(undone(rolledOut(repeated)))).toThrow('no release before 2.0.0')
})

it('takes only newer releases, also during and after an undo', () => {
  const undoing = ok(undone(rolledOut(to(AT_TWO, '3.0.0'))))
  for (const now of [AT_TWO, ok(finished(AT_TWO)), to(AT_TWO, '3.0.0'), undoing]) {
    expect(() => to(now, '1.9.0')).toThrow('not newer than 2.0.0')
    expect(() => to(now, '2.0.0', 'another')).toThrow('not newer than 2.0.0')
    expect(to(now, '2.0.1').floor).toBe('2.0.0')
  }
})

it('lets the failed try of a replaced release stop nothing', () => {
  const begun = to(AT_TWO, '3.0.0')
  const trying = withRoll(begun, withStep(begun.roll, { id: 'try', node: 'a' }))
  const fail = (now: Upgrade) =>
    withRoll(now, { ...now.roll, step: undefined, stop: { node: 'a', reason: 'it crashed' } })
  expect(fail(trying).roll.stop?.node).toBe('a')
  expect(fail(ok(undone(trying))).roll.stop).toBeUndefined()
  expect(withSkipped(trying, 'a').roll.step).toBeUndefined()
  expect(withSkipped(fail(trying), 'a').roll.stop).toBeUndefined()
  expect(withSkipped(fail(trying), 'b').roll.stop?.node).toBe('a')
})

it('replaces old processes again after a machine has caught up', () => {
  const done = { ...AT_TWO, renewal: { waits: [], left: [] } }
  expect(withRoll(done, withStep(done.roll, { id: 'try', node: 'a' })).renewal).toBeUndefined()
})

it('leaves a machine its installed program, unless that is older', () => {
  const wanted = ['1.9.9', '2.0.0', '2.1.0'].map((installed) => releaseFor(AT_TWO, installed))
  expect(wanted).toEqual([release('2.0.0'), undefined, undefined])
})

it('a renewal keeps the release and its undo, and needs its own consent to lose a standby', () => {
  const begun = { ...to(NO_UPGRADE, '1.1.0'), accepted: ['undo', 'standby'] }
  expect(withRenewal(begun, [])).toEqual({ refusal: expect.stringContaining('under way') })
  const done = { ...rolledOut(begun), renewal: { waits: [], left: ['web stays'] }, doneAt: 5 }
  const first = ok(withRenewal(done, []))
  expect(first).toEqual({
    ...{ ...done, accepted: ['undo'], renewalCount: 1 },
    renewal: { waits: [expect.any(String)], left: [] },
  })
  const second = { accepted: ['undo', 'standby'], renewalCount: 2 }
  expect(withRenewal(first, ['standby'])).toMatchObject(second)
})
