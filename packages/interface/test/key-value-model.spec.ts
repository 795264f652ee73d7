import { describe, expect, it } from 'vitest'
import type { Mutation } from '../src/index.ts'
import { KeyValueModel } from '../src/testing.ts'

const ALL = { prefix: '' }

function put(key: string, bytes = 0, leaseId?: bigint): Mutation {
  const value = new Uint8Array(bytes)
  return { type: 'put', key, value, ...(leaseId === undefined ? {} : { leaseId }) }
}

function write(model: KeyValueModel, ...success: Mutation[]): bigint {
  return model.transact({ compare: [], success }).revision
}

it('numbers revisions from 1 and keeps all of them by default', () => {
  const model = new KeyValueModel()
  expect([model.revision, model.compactRevision]).toEqual([0n, 0n])
  expect(write(model, put('a'))).toBe(1n)
  expect(write(model, put('b'))).toBe(2n)
  expect(model.range(ALL, { revision: 0n })).toEqual({ items: [], more: false, revision: 0n })
  expect(model.changes(ALL, 2n)).toMatchObject([{ key: 'b', current: { modRevision: 2n } }])
  model.compact(2n)
  expect([model.revision, model.compactRevision]).toEqual([2n, 2n])
  expect(() => model.get('a', 1n)).toThrow(expect.objectContaining({ compactRevision: 2n }))
  expect(() => model.compact(3n)).toThrow(expect.objectContaining({ newestRevision: 2n }))
})

describe('quota', () => {
  it('counts keys and values, up to the quota and not past it', () => {
    const model = new KeyValueModel({ quotaBytes: 10 })
    write(model, put('é', 3), put('b', 4))
    const full = expect.objectContaining({ code: 'ERR_KV_FULL' })
    expect(() => write(model, put('b', 5))).toThrow(full)
    expect(() => write(model, put('c'))).toThrow(full)
    expect(model.revision).toBe(1n)
    write(model, put('b', 3), put('c'))
  })

  it('lets a state that already exceeds it shrink', () => {
    const model = new KeyValueModel({ quotaBytes: 0 })
    expect(() => write(model, put('a'))).toThrow(/full/)
    write(model, { type: 'delete', range: ALL })
  })

  it('limits leases', () => {
    const model = new KeyValueModel({ leasesMax: 2 })
    const leases = [model.grant(1_000, 0), model.grant(1_000, 0)]
    expect(() => model.grant(1_000, 0)).toThrow(expect.objectContaining({ code: 'ERR_KV_FULL' }))
    model.revoke(leases[0] ?? 0n)
    expect(model.grant(1_000, 0)).toBe(3n)
  })
})

describe('time', () => {
  it('is passed as an argument: leases expire when due, not before', () => {
    const model = new KeyValueModel()
    expect(model.nextDeadline()).toBeUndefined()
    const [long, short] = [model.grant(5_000, 100), model.grant(1_000, 100)]
    write(model, put('long', 0, long), put('short', 0, short))
    expect(model.nextDeadline()).toBe(1_100)
    model.expire(1_099)
    expect(model.revision).toBe(1n)
    model.expire(1_100)
    expect(model.changes(ALL, 2n)).toEqual([{ key: 'short' }])
    expect(model.nextDeadline()).toBe(5_100)
    model.keepAlive(long, 5_000)
    expect(model.nextDeadline()).toBe(10_000)
    model.renewAll(9_000)
    expect(model.nextDeadline()).toBe(14_000)
    model.expire(20_000)
    expect(model.range(ALL).items).toEqual([])
    expect(model.nextDeadline()).toBeUndefined()
  })
})
