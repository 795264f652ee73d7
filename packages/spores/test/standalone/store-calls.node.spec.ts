/** One suite for the calls of a member, of a client and of the store in memory. */
import { once } from 'node:events'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { FencedLock, StoreClient } from '../../src/index.ts'
import { createMemoryStore } from '../../src/testing.ts'
import { PATIENT } from '../node-kit.ts'
import { createStoreKit } from './store-kit.ts'

type Open = (options?: { readonly quotaBytes: number }) => Promise<StoreClient>

const KINDS: Readonly<Record<string, Open>> = {
  'a member': async (options) => await (await createStoreKit(1)).open(0, options),
  'a client': async (options) => {
    const kit = await createStoreKit(1)
    return await kit.connect(await kit.open(0, options))
  },
  'the store in memory': (options) => {
    const store = createMemoryStore(options)
    onTestFinished(() => store.close())
    return Promise.resolve(store)
  },
}

function keyCases(open: Open): void {
  it('writes, reads and deletes text and bytes, and keeps the history', async () => {
    const store = await open()
    await store.ready()
    const revision = await store.put('a', 'Pilz 🍄')
    expect(await store.put('a', Uint8Array.of(0x62))).toBe(revision + 1n)
    expect([await store.get('a'), await store.get('a', { revision })]).toEqual(['b', 'Pilz 🍄'])
    expect([await store.delete('a'), await store.delete('a')]).toEqual([true, false])
    expect(await store.get('a')).toBeUndefined()
    const value = new Uint8Array(2 ** 20).fill(7)
    await Promise.all([0, 1, 2].map((at) => store.put(`large/${at}`, value)))
    expect(
      Buffer.compare((await store.state.get('large/2'))?.value ?? value.subarray(1), value),
    ).toBe(0)
  })

  it('counts each increment once, swaps, and lists JSON in pages', async () => {
    const store = await open()
    const sums = await Promise.all(Array.from({ length: 300 }, () => store.increment('n')))
    expect(sums.toSorted((a, b) => a - b)).toEqual(sums.map((_, at) => at + 1))
    const swaps = ['x', 'y'].map((value) => store.compareAndSwap('n', '300', value))
    expect(await Promise.all(swaps)).toEqual([true, false])
    const users = store.json<{ id: number }>()
    for (const id of [1, 2, 3]) await users.put(`users/${id}`, { id })
    const { items, next: after } = await users.list('users/', { limit: 2 })
    const rest = await users.list('users/', { after })
    expect([...items, ...rest.items].map(({ value }) => value.id)).toEqual([1, 2, 3])
    await store.deletePrefix('users/')
    expect((await store.list('')).items).toEqual([{ key: 'n', value: 'x' }])
  })

  it('watches the present keys, changes, and the ends of TTLs and grants', async () => {
    const store = await open()
    await store.put('w/present', '1')
    const { leaseId } = await store.state.grant(60_000)
    const steps = [
      () => store.put('w/timed', '2', { ttlMs: 50 }),
      undefined,
      () => store.put('w/leased', '3', { leaseId }),
      () => store.state.revoke(leaseId),
    ]
    const seen: string[] = []
    for await (const { key, value } of store.watch('w/')) {
      if (seen.push(`${key} ${value}`) === 5) break
      await steps[seen.length - 1]?.()
    }
    const ended = ['w/timed 2', 'w/timed undefined', 'w/leased 3', 'w/leased undefined']
    expect(seen).toEqual(['w/present 1', ...ended])
  })

  it('keeps the watch of a quiet prefix while other keys fill the history', async () => {
    const store = await open()
    await store.put('quiet', 'before')
    const watch = store.watch('quiet')[Symbol.asyncIterator]()
    await watch.next()
    const next = watch.next()
    for (let count = 0; count < 20; count++) await store.put('busy', new Uint8Array(2 ** 20))
    await store.put('quiet', 'after')
    expect((await next).value).toEqual({ key: 'quiet', value: 'after' })
  })

  it('refuses alike', async () => {
    const store = await open({ quotaBytes: 2 ** 20 })
    const codeOf = (call: Promise<unknown>) => call.catch((error: { code: string }) => error.code)
    await store.put('text', 'x')
    expect(await codeOf(store.increment('text'))).toBe('ERR_SPORES_COUNTER')
    expect(await codeOf(store.put('leases/a', 'x'))).toBe('ERR_KV_DENIED')
    expect(await codeOf(store.increment('members/a'))).toBe('ERR_KV_DENIED')
    expect(await codeOf(store.put('primary/a', 'x', { ttlMs: 1 }))).toBe('ERR_KV_DENIED')
    await expect(store.put('large', new Uint8Array(2 ** 20))).rejects.toMatchObject({
      code: 'ERR_KV_FULL',
      message: expect.stringMatching(/quota of 1048576 bytes .* quotaBytes/),
    })
    await expect(store.put('a', 'x', { ttl: 1 } as never)).rejects.toThrow(/^ttl is not an option/)
    await expect(store.lock('ram/a', () => {})).rejects.toThrow(/^name must not begin with ram/)
    await store.close()
    expect(await codeOf(store.get('a'))).toBe('ERR_KV_CLOSED')
    expect(await codeOf(store.lock('a', () => {}))).toBe('ERR_LEASE_CLOSED')
  })
}

function lockCases(open: Open): void {
  it('gives 100 callers of a lock their turns, with fenced writes', async () => {
    const store = await open()
    await store.ready()
    const add = async ({ fenced, epoch }: FencedLock): Promise<bigint> => {
      await fenced.put('stock', String(Number((await store.get('stock')) ?? 0) + 1))
      return epoch
    }
    const epochs = await Promise.all(Array.from({ length: 100 }, () => store.lock('stock', add)))
    expect(epochs).toEqual(epochs.map((_, at) => BigInt(at + 1)))
    expect(await store.get('stock')).toBe('100')
  })

  it('ends the wait for a held lock by wait, waitMs or signal', async () => {
    const store = await open()
    await store.ready()
    const work = vi.fn()
    await store.lock('job', async () => {
      const waits = [{ wait: false }, { waitMs: 20 }, { signal: AbortSignal.timeout(20) }]
      expect(
        await Promise.allSettled(waits.map((one) => store.lock('job', work, one))),
      ).toMatchObject([
        { reason: { code: 'ERR_LEASE_HELD' } },
        { reason: { code: 'ERR_SPORES_LOCK_TIMEOUT' } },
        { reason: { name: 'TimeoutError' } },
      ])
    })
    expect(work).not.toHaveBeenCalled()
  })

  it('ends its leader, its candidate and its watch when it closes', async () => {
    const store = await open()
    const work = vi.fn(({ signal }: FencedLock) => once(signal, 'abort'))
    const both = Promise.allSettled([store.lead('job', work), store.lead('job', work)])
    await store.put('a', '')
    const watch = store.watch('a')[Symbol.asyncIterator]()
    await watch.next()
    const next = watch.next()
    await vi.waitFor(() => expect(work).toHaveBeenCalled(), PATIENT)
    await store.close()
    const closed = { reason: { code: expect.stringMatching(/_CLOSED$/) as string } }
    expect(await both).toMatchObject([closed, closed])
    expect(await next).toMatchObject({ done: true })
    expect(work).toHaveBeenCalledOnce()
  })
}

describe.for(Object.entries(KINDS))('%s', ([, open]) => {
  keyCases(open)
  lockCases(open)
})
