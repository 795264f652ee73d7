import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import {
  beginDrain,
  type DrainFinding,
  nextReboot,
  stepDrain,
  stepReboot,
  WAITS_MAX,
} from '../../src/core/drain-steps.ts'
import { type Drain, NO_TURN, type TurnRecord } from '../../src/core/turn.ts'

const MACHINE = { bootId: 'boot', runId: 'run', isClosed: true }
const LOSS = { name: 'standby', message: 'web has no standby' }

const begun = (wish: Partial<Drain> = {}, record = NO_TURN): TurnRecord =>
  beginDrain(record, { node: 'a', purpose: 'drain', isForGood: false, accepted: [], ...wish }) ??
  assert.fail('the turn is taken')
const found = (verdict: object = {}, machine: object = {}) =>
  ({
    type: 'leaving',
    machine: { ...MACHINE, ...machine },
    verdict: { losses: [], waits: [], moving: [], ...verdict },
  }) satisfies DrainFinding
const step = (record: TurnRecord, finding: DrainFinding, failure?: string) => {
  const { record: next, action } = stepDrain(record, record.drains[0]!, finding, failure)
  return { ...next.drains[0], action, turn: next.turn }
}

it('moves nothing while a loss is not accepted, unless the system shuts down', () => {
  const finding = found({ losses: [LOSS], waits: ['web to move'], moving: ['vm/web'] })
  expect(step(begun(), finding)).toMatchObject({ action: undefined, moved: [] })
  expect(step(begun(), finding).waits?.[0]).toContain('--accept standby')
  for (const record of [begun({ accepted: ['standby'] }), begun({ purpose: 'shutdown' })])
    expect(step(record, finding)).toMatchObject({ action: 'move', moved: ['vm/web'] })
})

it('says that a machine is drained only once that takes no new work', () => {
  expect(step(begun(), found({}, { isClosed: false })).phase).toBe('draining')
  expect(step(begun(), found())).toMatchObject({ phase: 'drained', turn: { node: 'a' } })
})

it('names why the last attempt or the check has failed', () => {
  expect(step(begun(), found({ waits: ['x'] }), 'no room').waits?.[0]).toContain('no room')
  expect(step(begun(), { type: 'failed', why: 'no answer' }).waits?.[0]).toContain('no answer')
})

it.each([WAITS_MAX, WAITS_MAX + 1])('keeps a limited number of %i waits', (length) => {
  const { waits = [] } = step(begun(), found({ waits: Array.from({ length }, (_, at) => `${at}`) }))
  expect(waits).toHaveLength(WAITS_MAX)
  expect(waits.at(-1)).toBe(length > WAITS_MAX ? '2 more' : `${WAITS_MAX - 1}`)
})

it('lets the shutdown of a reboot leave that reboot as it is', () => {
  const record = begun({ purpose: 'reboot', before: 'boot' })
  expect(begun({ purpose: 'shutdown', before: 'run' }, record)).toBe(record)
})

it('begins no reboot while a full node is away, and none of a machine that has booted', () => {
  const reboot = { node: 'a', bootId: 'boot', accepted: [] }
  const record = { ...NO_TURN, queue: [reboot] }
  expect(stepReboot(record, reboot, found(), ['b'])).toEqual({
    ...record,
    rebootWaits: ['b to be reachable'],
  })
  expect(stepReboot(record, reboot, found({}, { bootId: 'next' }), [])).toEqual(NO_TURN)
})

it.each([
  ['03:00', '05:00', ['03:00', '04:59'], ['02:59', '05:00']],
  ['23:00', '01:00', ['23:00', '00:59'], ['22:59', '01:00']],
])('reboots when needed from %s to %s', (from, to, inside, outside) => {
  const record = { ...NO_TURN, window: { from, to, timeZone: 'UTC', accepted: [] } }
  const isDue = (time: string) =>
    nextReboot(record, [{ node: 'a', bootId: '' }], time) !== undefined
  expect([...inside, ...outside].filter(isDue)).toEqual(inside)
})
