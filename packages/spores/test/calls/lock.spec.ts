import { once } from 'node:events'
import type { AbortOptions } from '@mycelium/interface'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { LOCK_CALLERS_MAX } from '../../src/calls/lock-queues.ts'
import { createSimpleCalls } from '../../src/index.ts'
import { type HeldLock, Locks } from '../../src/calls/lock.ts'
import { TestGroup } from '../client/group-kit.ts'

let group: TestGroup
let one: Locks
let two: Locks

const locksOf = (index: number): Locks =>
  new Locks({ leases: group.node(index).leases, clock: group.clock })

beforeEach(async () => {
  group = await TestGroup.begin({ clients: 2 })
  one = locksOf(0)
  two = locksOf(1)
})
afterEach(() => group[Symbol.asyncDispose]())

function elapse(ms: number): Promise<void> {
  return new Promise((resolve) => group.clock.schedule(group.clock.now() + ms, resolve))
}

/** Takes the lock `job`, and keeps it until `end` is called. */
async function held(
  locks: Locks,
): Promise<HeldLock & { readonly result: Promise<unknown>; readonly end: () => void }> {
  const [begun, done] = [Promise.withResolvers<HeldLock>(), Promise.withResolvers<void>()]
  const result = locks.run('job', (lock) => (begun.resolve(lock), done.promise))
  const lock = await group.drive(begun.promise)
  return { ...lock, result: result.catch((error: unknown) => error), end: done.resolve }
}

describe('many callers', () => {
  it('of one process get the lock in the order of their calls', async () => {
    const order: number[] = []
    const calls = Array.from({ length: 100 }, (_, at) => one.run('job', () => order.push(at)))
    await group.drive(Promise.all(calls))
    expect(order).toEqual(calls.map((_, at) => at))
  })

  it('of one process do not keep another process waiting for all of them', async () => {
    const first = await held(one)
    const own = Array.from({ length: 100 }, () => one.run('job', () => {}))
    const other = two.run('job', ({ epoch }) => epoch)
    first.end()
    await group.drive(Promise.all([other, ...own]))
    expect(await other).toBeLessThanOrEqual(4n)
  })

  it('that share no queue all get their turn', async () => {
    const calls = Array.from({ length: 100 }, () => locksOf(0).run('job', ({ epoch }) => epoch))
    expect(new Set(await group.drive(Promise.all(calls))).size).toBe(100)
  })

  it('are refused beyond the limit, with its number', async () => {
    await held(two)
    const waiting = Array.from({ length: LOCK_CALLERS_MAX }, () => one.run('job', () => {}))
    const settled = Promise.allSettled(waiting)
    await expect(one.run('job', () => {})).rejects.toMatchObject({
      code: 'ERR_LEASE_FULL',
      message: expect.stringContaining('16384 callers of this process') as string,
    })
    await group.drive(one.closeBefore(() => Promise.resolve()))
    const codes = (await settled).map((one) => (one as { reason: { code: string } }).reason.code)
    expect(new Set(codes)).toEqual(new Set(['ERR_LEASE_CLOSED']))
  })

  it('learn together that there is no grantor', async () => {
    group.cutOff(group.node(0).name)
    const began = group.clock.now()
    const calls = Array.from({ length: 20 }, () => one.run('job', () => {}))
    const failed = { reason: { code: 'ERR_LEASE_UNAVAILABLE' } }
    expect(await group.drive(Promise.allSettled(calls))).toMatchObject(calls.map(() => failed))
    expect(group.clock.now() - began).toBeLessThan(10_000)
  })

  it('go on when those before them give up, or still work after they have lost it', async () => {
    const [first, caller] = [await held(two), new AbortController()]
    const options: AbortOptions = { signal: caller.signal }
    const given = Promise.allSettled([0, 1].map(() => one.run('job', () => {}, options)))
    const hanging = held(one)
    caller.abort(new Error('enough'))
    first.end()
    const { signal } = await hanging
    expect(await given).toMatchObject([0, 1].map(() => ({ reason: { message: 'enough' } })))
    group.cutOff(group.node(0).name)
    await group.drive(once(signal, 'abort'))
    group.connect(group.node(0).name)
    expect(await group.drive(one.run('job', () => 'ran'))).toBe('ran')
  })
})

describe('waitMs', () => {
  it('ends the wait at the grantor and in the queue, and the work never runs', async () => {
    const first = await held(two)
    const work = vi.fn()
    const calls = [500, 100].map((waitMs) => one.run('job', work, { waitMs }))
    const late = { reason: { code: 'ERR_SPORES_LOCK_TIMEOUT', lock: 'job' } }
    expect(await group.drive(Promise.allSettled(calls))).toMatchObject([late, late])
    first.end()
    await group.drive(first.result)
    await group.drive(two.run('job', () => {}, { wait: false }))
    expect(work).not.toHaveBeenCalled()
  })

  it('has no effect on the work', async () => {
    const work = async ({ signal }: HeldLock): Promise<boolean> => {
      await elapse(20_000)
      return signal.aborted
    }
    expect(await group.drive(one.run('job', work, { waitMs: 5_000 }))).toBe(false)
    await expect(one.run('job', work, { waitMs: 0 })).rejects.toThrow(/^waitMs must be/)
  })
})

it('work that loses its lock and throws is the cause of ERR_LEASE_LOST', async () => {
  const own = new Error('the payment was declined')
  const work = async ({ signal }: HeldLock): Promise<void> => {
    group.cutOff(group.node(0).name)
    await once(signal, 'abort')
    throw own
  }
  const error = await group.drive(one.run('job', work, { ttlMs: 500 }).catch((e: Error) => e))
  expect(error).toMatchObject({ code: 'ERR_LEASE_LOST', loss: 'expired' })
  expect(error?.cause).toBe(own)
})

describe('a close', () => {
  const close = (): Promise<void> => one.closeBefore(() => group.node(0).leases.stop())
  const tryLock = (): Promise<string> => group.drive(two.run('job', () => 'free', { wait: false }))

  it('releases a lock whose work ends with its signal', async () => {
    const { signal, end, result } = await held(one)
    signal.addEventListener('abort', end)
    await group.drive(close())
    expect(await tryLock()).toBe('free')
    expect(await result).toMatchObject({ code: 'ERR_LEASE_LOST', loss: 'abandoned' })
    await expect(one.run('job', () => {})).rejects.toMatchObject({ code: 'ERR_LEASE_CLOSED' })
  })

  it('leaves the lock of work that goes on to its TTL', async () => {
    await held(one)
    await group.drive(close())
    await expect(tryLock()).rejects.toMatchObject({ code: 'ERR_LEASE_HELD' })
  })
})

it.for(['volume/web', 'ram/counters'])('no entry replaces the record of %s', async (name) => {
  const { client: state, leases } = group.node(0)
  const init = { ttlMs: 1_000, record: Uint8Array.of(1) }
  const owner = await group.drive(leases.acquire(name, { ...init, expectVersion: 0n }))
  await group.drive(owner.release())
  const refusal = /^name must not begin with/
  await expect(createSimpleCalls({ state, leases }).lock(name, () => {})).rejects.toThrow(refusal)
  await expect(leases.acquire(name, { ...init, record: new Uint8Array() })).rejects.toThrow(refusal)
  expect((await group.drive(leases.read(name))).record).toEqual(init.record)
})
