import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { bootRecords, decodeLease, guardDeadline } from '../../../src/core/lease/lease-request.ts'

const self = 'a' as NodeId

it('a host that boots from its disk names itself, until its first update', () => {
  const config = { self, ttlMs: 500, outlastsLease: true, unprotected: 'hold' } as const
  const initial = { state: 'running', inSync: [], isWaiting: true, isLasting: true }
  expect(bootRecords(config, true)).toEqual({ initial, requested: { ...initial, inSync: [self] } })
  const plain = { state: 'running', inSync: [] }
  expect(bootRecords({ self, ttlMs: 500 }, false)).toEqual({ initial: plain, requested: plain })
})

it('the guard gets no deadline from a lease that lasts', () => {
  expect(guardDeadline({ validUntil: 900 })).toBe(900)
  expect(guardDeadline({ validUntil: 900, lasts: true })).toBeUndefined()
})

it('a lease that was never granted has no record, and a damaged record is an error', () => {
  const view = { name: 'vm', epoch: 0n, version: 0n, record: new Uint8Array() }
  expect(decodeLease(view)).toEqual({ epoch: 0n, version: 0n, record: undefined })
  expect(() => decodeLease({ ...view, record: Uint8Array.of(1) })).toThrow(/not readable/)
})
