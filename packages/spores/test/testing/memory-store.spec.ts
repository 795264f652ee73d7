/** The store in memory under fake timers. `store-calls.node.spec.ts` has it under real ones. */
import { once } from 'node:events'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { StoreClient } from '../../src/index.ts'
import { createMemoryStore } from '../../src/testing.ts'

const DAY_MS = 86_400_000

let store: StoreClient

beforeEach(() => {
  vi.useFakeTimers()
  store = createMemoryStore()
})
afterEach(async () => {
  await store.close()
  vi.useRealTimers()
})

it('settles every call while the time stands still, and leaves no timer', async () => {
  await store.ready()
  await store.put('a', '1', { ttlMs: 1 })
  expect(await store.increment('a')).toBe(2)
  await Promise.all(['x', 'y'].map((v) => store.lock('job', ({ fenced }) => fenced.put('b', v))))
  expect(await store.get('b', { consistency: 'stale' })).toBe('y')
  const seen: unknown[] = []
  for await (const { value } of store.watch('b')) {
    if (seen.push(value) === 3) break
    await store.put('b', String(seen.length))
  }
  expect(seen).toEqual(['y', '1', '2'])
  const leads = Promise.withResolvers<void>()
  const leading = store.lead('job', ({ signal }) => (leads.resolve(), once(signal, 'abort')))
  await leads.promise
  await Promise.all([expect(leading).rejects.toThrow(/closed|stopped/), store.close()])
  expect(vi.getTimerCount()).toBe(0)
})

it.for([
  ['advanceTimersByTime', (ms: number) => vi.advanceTimersByTime(ms)],
  ['advanceTimersByTimeAsync', (ms: number) => vi.advanceTimersByTimeAsync(ms)],
  ['setSystemTime', (ms: number) => vi.setSystemTime(Date.now() + ms)],
] as const)('ends a TTL of a year exactly, by %s', async ([, elapse]) => {
  await store.put('login', 'ada', { ttlMs: 365 * DAY_MS })
  await elapse(365 * DAY_MS - 1)
  expect(await store.get('login')).toBe('ada')
  await elapse(1)
  expect(await store.get('login')).toBeUndefined()
})

it.for(['advanceTimersByTime', 'advanceTimersByTimeAsync'] as const)(
  'keeps a lock and a watch for ten minutes of %s',
  async (advance) => {
    await store.put('login', 'ada', { ttlMs: 600_000 })
    const watch = store.watch('login')[Symbol.asyncIterator]()
    await watch.next()
    const next = watch.next()
    const isKept = await store.lock('job', async ({ signal }) => {
      await vi[advance](600_000)
      return !signal.aborted
    })
    expect(isKept).toBe(true)
    expect((await next).value).toEqual({ key: 'login', value: undefined })
  },
)

it('loses a lock when the time jumps, as in a paused process', async () => {
  const paused = store.lock('job', () => void vi.setSystemTime(Date.now() + 10_000))
  await expect(paused).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
  expect(await store.lock('job', ({ epoch }) => epoch)).toBe(2n)
})

it('aborts the signal of a lock at the first timer after a jump', async () => {
  let isAborted = false
  const paused = store.lock('job', async ({ signal }) => {
    vi.setSystemTime(Date.now() + 10_000)
    await vi.runOnlyPendingTimersAsync()
    isAborted = signal.aborted
  })
  await expect(paused).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
  expect(isAborted).toBe(true)
})

it('gives a lost lock to the next caller, although its work goes on', async () => {
  const [holds, done] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const paused = store.lock('job', () => (holds.resolve(), done.promise))
  await holds.promise
  const next = store.lock('job', () => done.resolve())
  vi.setSystemTime(Date.now() + 10_000)
  await Promise.all([
    expect(paused).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' }),
    vi.advanceTimersByTimeAsync(10_000),
    next,
  ])
})

it('ends a wait after waitMs, and a grant after its TTL', async () => {
  await store.put('leased', '', await store.state.grant(5_000))
  await store.lock('job', async () => {
    const waiting = store.lock('job', () => {}, { waitMs: 5_000 })
    vi.advanceTimersByTime(5_000)
    await expect(waiting).rejects.toMatchObject({ code: 'ERR_SPORES_LOCK_TIMEOUT' })
  })
  expect(await store.get('leased')).toBeUndefined()
})

it('closes while the work of a lock waits for a fake timer', async () => {
  const leads = Promise.withResolvers<void>()
  const work = () => new Promise((resolve) => (setTimeout(resolve, 1_000), leads.resolve()))
  const leading = store.lead('job', work)
  await leads.promise
  await store.close()
  vi.advanceTimersByTime(1_000)
  await expect(leading).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
}, 20_000)

it('works when the timers are faked after its first use, with an earlier date', async () => {
  await store.close()
  vi.useRealTimers()
  store = createMemoryStore()
  await store.lock('job', () => store.put('a', '', { ttlMs: DAY_MS }))
  vi.useFakeTimers({ now: 0 })
  await store.lock('job', () => store.put('b', '', { ttlMs: 2 * DAY_MS }))
  vi.advanceTimersByTime(DAY_MS)
  expect((await store.list('')).items).toEqual([{ key: 'b', value: '' }])
})
