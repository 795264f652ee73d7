import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { RegainCore, type RegainEffect } from '../../../src/core/active/regain.ts'
import type { VmRecord } from '../../../src/core/vm-record.ts'

const A = 'a' as NodeId
const RUNNING: VmRecord = { state: 'running', inSync: [] }

/** Returns the core of a host that ran the guest under lease 3, after it has read lease 4. */
function afterReading(record: VmRecord | undefined): [RegainCore<string>, RegainEffect<string>] {
  const core = new RegainCore<string>({ self: A, ttlMs: 500 }, [3n])
  expect(core.step({ type: 'begin' })).toEqual({ type: 'read' })
  return [core, core.step({ type: 'read', view: { epoch: 4n, version: 9n, record } })]
}

it.each([
  { ...RUNNING, formerEpoch: '3' },
  { ...RUNNING, departure: { node: A, stoppedAt: 0, bootId: 'boot' } },
])('a host returns while its successor has not updated the record: %j', (record) => {
  const [core, effect] = afterReading(record)
  if (effect.type !== 'acquire') return expect.fail(effect.type)
  const { claim } = effect
  expect(claim.init).toMatchObject({ expectVersion: 9n, wait: true })
  const resume = core.step({ type: 'granted', claim, lease: 'lease' })
  expect(resume).toEqual({ type: 'resume', lease: 'lease', record: claim.init.record })
  expect(core.state).toBe('regained')
})

it.each([
  ['discard', RUNNING],
  ['discard', { ...RUNNING, state: 'stopped', formerEpoch: '3' }],
  ['fail', undefined],
] as const)('the effect is %s with the record %j', (type, record) => {
  expect(afterReading(record)[1].type).toBe(type)
})

it('a host reads a changed lease at once, backs off from a failing server, or fails', () => {
  const [core] = afterReading({ ...RUNNING, formerEpoch: '3' })
  const fail = (code: string): string =>
    core.step({ type: 'lease-error', error: Object.assign(new Error(code), { code }) }).type
  expect(fail('ERR_LEASE_CHANGED')).toBe('read')
  expect(fail('ERR_LEASE_OUTCOME_UNKNOWN')).toBe('delay')
  expect(core.step({ type: 'delayed' })).toEqual({ type: 'read' })
  expect(fail('ERR_LEASE_FULL')).toBe('fail')
})
