import { once } from 'node:events'
import { LEASE_NAMES_MAX } from '@mycelium/lease/core'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  createSimpleCalls,
  type HeldLock,
  LEASES_PREFIX,
  type SimpleCalls,
} from '../../src/index.ts'
import { TestGroup } from '../client/group-kit.ts'

let group: TestGroup
let one: SimpleCalls
let two: SimpleCalls

function callsOf(index: number): SimpleCalls {
  const { client: state, leases } = group.node(index)
  return createSimpleCalls({ state, leases })
}

beforeEach(async () => {
  group = await TestGroup.begin({ clients: 2 })
  one = callsOf(0)
  two = callsOf(1)
})
afterEach(() => group[Symbol.asyncDispose]())

describe('one key', () => {
  it.for(['', 'Pilz 🍄', '\uFEFFmarked'])('%j is written, read and deleted', async (text) => {
    const revision = await group.drive(one.put('kv/a', text))
    await group.drive(one.put('kv/ab', Uint8Array.of(0x62)))
    expect(await group.drive(two.get('kv/a'))).toBe(text)
    expect(await group.drive(two.delete('kv/a'))).toBe(true)
    expect(await group.drive(two.delete('kv/a'))).toBe(false)
    expect(await group.drive(one.get('kv/a'))).toBeUndefined()
    expect(await group.drive(one.get('kv/a', { revision }))).toBe(text)
    expect(await group.drive(one.get('kv/ab'))).toBe('b')
  })

  it('is deleted when its lease ends', async () => {
    const { client } = group.node(0)
    const { leaseId } = await group.drive(client.grant(60_000))
    await group.drive(one.put('kv/a', 'x', { leaseId }))
    await group.drive(client.revoke(leaseId))
    expect(await group.drive(one.get('kv/a'))).toBeUndefined()
  })

  it('refuses a value that would not round-trip', async () => {
    await expect(one.put('kv/a', '\uD83C')).rejects.toThrow(RangeError)
    await expect(one.put('kv/a', 7 as never)).rejects.toThrow(/^value must be a string or/)
    await group.drive(one.put('kv/a', Uint8Array.of(0xff)))
    await expect(group.drive(one.get('kv/a'))).rejects.toThrow(/^key must hold UTF-8, got kv\/a/)
  })
})

describe('a lock', () => {
  const tryLock = (): Promise<HeldLock> =>
    group.drive(two.lock('job', (held) => held, { wait: false }))

  it('supports unlimited new names, and an evicted name resumes above its epoch', async () => {
    const epochOf = (name: string): Promise<bigint> => one.lock(name, ({ epoch }) => epoch)
    const first = await group.drive(epochOf('job'))
    const rounds = LEASE_NAMES_MAX / 64 + 2
    for (let round = 0; round < rounds; round++) {
      await group.drive(
        Promise.all(Array.from({ length: 64 }, (_, at) => epochOf(`${round}-${at}`))),
      )
    }
    expect(await group.drive(two.get(`${LEASES_PREFIX}job`))).toBeUndefined()
    expect(await group.drive(epochOf('job'))).toBeGreaterThan(first)
    await expect(group.drive(two.get(`${LEASES_PREFIX}job`))).rejects.toThrow('UTF-8')
  })

  it('is exclusive, even within one node and beyond its time to live', async () => {
    const { clock } = group
    const epochs: bigint[] = []
    const work = async ({ epoch }: HeldLock): Promise<void> => {
      epochs.push(epoch)
      await new Promise<void>((resolve) => clock.schedule(clock.now() + 700, resolve))
      epochs.push(epoch)
    }
    await group.drive(
      Promise.all([one, one, two].map((by) => by.lock('job', work, { ttlMs: 500 }))),
    )
    expect(epochs).toEqual([1n, 1n, 2n, 2n, 3n, 3n])
  })

  it('is released after work that fails, and its signal ends with the work', async () => {
    const error = new Error('of the work')
    await expect(group.drive(one.lock('job', () => Promise.reject(error)))).rejects.toBe(error)
    expect((await tryLock()).signal.aborted).toBe(true)
    await expect(one.lock('job', {} as never)).rejects.toThrow(/^work must be a function/)
  })

  it("aborts a cut-off holder's work before the next starts, and rejects as lost", async () => {
    let next = Promise.resolve(false)
    const work = async ({ signal }: HeldLock): Promise<void> => {
      group.cutOff(group.node(0).name)
      next = two.lock('job', () => signal.aborted)
      await once(signal, 'abort')
    }
    const locked = group.drive(one.lock('job', work, { ttlMs: 500 }))
    await expect(locked).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
    expect(await group.drive(next)).toBe(true)
  })

  it('returns the result of work done in time, even if the release is lost', async () => {
    const work = (): string => {
      group.cutOff(group.node(0).name)
      return 'done'
    }
    expect(await group.drive(one.lock('job', work, { ttlMs: 500 }))).toBe('done')
  })

  it('stops waiting on abort, but stays held until aborted work has settled', async () => {
    const caller = new AbortController()
    const options = { signal: caller.signal }
    const [begun, done] = [Promise.withResolvers<HeldLock>(), Promise.withResolvers<void>()]
    const work = vi.fn((held: HeldLock) => {
      begun.resolve(held)
      return done.promise
    })
    const holding = one.lock('job', work, options)
    const { signal } = await group.drive(begun.promise)
    const waiting = two.lock('job', work, options)
    caller.abort(new Error('enough'))
    await expect(waiting).rejects.toBe(signal.reason)
    await expect(tryLock()).rejects.toMatchObject({ code: 'ERR_LEASE_HELD' })
    done.resolve()
    await group.drive(holding)
    expect(work).toHaveBeenCalledOnce()
  })
})
