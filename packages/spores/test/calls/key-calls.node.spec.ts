import { expect, it, vi } from 'vitest'
import type { Store, StoreOptions } from '../../src/index.ts'
import { createStoreKit } from '../standalone/store-kit.ts'

const WAIT = { timeout: 30_000 }

async function openAlone(options?: Partial<StoreOptions>): Promise<Store> {
  const store = await (await createStoreKit(1)).open(0, options)
  await store.ready()
  return store
}

async function fill(store: Store, prefix: string, count: number): Promise<void> {
  const value = Uint8Array.of(1)
  const writes = Array.from({ length: count / 100 }, (_, batch) => {
    const keys = Array.from({ length: 100 }, (__, at) => `${prefix}${batch}-${at}`)
    const success = keys.map((key) => ({ type: 'put', key, value }) as const)
    return store.state.transact({ compare: [], success })
  })
  await Promise.all(writes)
}

it('counts the increments of all members once, and goes on after the leader has gone', async () => {
  const kit = await createStoreKit(3)
  const stores = await Promise.all([0, 1, 2].map((index) => kit.open(index)))
  await Promise.all(stores.map((store) => store.ready({ voters: 3 })))
  // The first use of the extensions finds a member down.
  const leader = stores.find((store) => store.status().isLeader)
  await leader?.close()
  const rest = stores.filter((store) => store !== leader)
  expect(rest).toHaveLength(2)
  const sums = await Promise.all(
    rest.flatMap((store) => Array.from({ length: 50 }, () => store.increment('hits'))),
  )
  expect(sums.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 100 }, (_, at) => at + 1))
  expect(await rest[0]?.get('hits')).toBe('100')
})

it('deletes a key after its TTL, unless a put has removed it', async () => {
  const store = await openAlone()
  await store.put('kept', 'a', { ttlMs: 60_000 })
  await Promise.all([store.put('plain', 'a', { ttlMs: 300 }), store.put('plain', 'b')])
  expect(await store.compareAndSwap('swapped', undefined, 'a', { ttlMs: 300 })).toBe(true)
  const first = store.increment('counter', { ttlMs: 300 })
  expect(await store.increment('counter', { by: -3, ttlMs: 60_000 })).toBe((await first) - 3)
  await vi.waitFor(async () => {
    expect((await store.list('')).items.map(({ key }) => key)).toEqual(['kept', 'plain'])
  }, WAIT)
})

it('keeps TTLs and the quota over a restart', async () => {
  const kit = await createStoreKit(1)
  const before = await kit.open(0, { quotaBytes: 2 ** 20 })
  await before.put('login', 'a', { ttlMs: 500 })
  await before.close()
  const store = await kit.open(0)
  await vi.waitFor(async () => expect(await store.get('login')).toBeUndefined(), WAIT)
  const large = store.put('large', new Uint8Array(2 ** 20))
  await expect(large).rejects.toMatchObject({ code: 'ERR_KV_FULL' })
})

it('refuses to increment other values, and the keys of the store', async () => {
  const store = await openAlone()
  await store.put('text', '1.5')
  await store.increment('high', { by: Number.MAX_SAFE_INTEGER })
  for (const key of ['text', 'high']) {
    await expect(store.increment(key)).rejects.toMatchObject({
      code: 'ERR_SPORES_COUNTER',
      key,
      message: expect.stringContaining(`"${key}"`),
    })
  }
  const denied = { code: 'ERR_KV_DENIED' }
  await expect(store.increment('leases/a')).rejects.toMatchObject(denied)
  await expect(store.put('primary/a', '', { ttlMs: 1 })).rejects.toMatchObject(denied)
  await expect(store.increment('a', { by: 0.5 })).rejects.toThrow(/^by must be an integer/)
  await expect(store.put('a', '', { ttlMs: 0 })).rejects.toThrow(/^ttlMs must be an integer/)
  await expect(openAlone({ quotaBytes: 2 ** 30 + 1 })).rejects.toThrow(/^quotaBytes must be/)
})

it('swaps only the expected value', async () => {
  const store = await openAlone()
  expect(await store.compareAndSwap('a', '', '1')).toBe(false)
  expect(await store.compareAndSwap('a', undefined, '1')).toBe(true)
  expect(await store.compareAndSwap('a', undefined, '2')).toBe(false)
  expect(await store.compareAndSwap('a', '1', '2')).toBe(true)
  expect(await store.compareAndSwap('a', '1', undefined)).toBe(false)
  expect(await store.compareAndSwap('a', '2', undefined)).toBe(true)
  expect(await store.get('a')).toBeUndefined()
})

it("lists in pages, without the store's own keys", async () => {
  const store = await openAlone()
  for (const key of ['a', 'b', 'z']) await store.put(key, key)
  await store.lock('own', async () => {
    const first = await store.list('', { limit: 2 })
    expect(first.items.map(({ value }) => value)).toEqual(['a', 'b'])
    await store.delete('z')
    const { next: after, revision } = first
    expect(await store.list('', { after, revision, limit: 1 })).toEqual({
      items: [{ key: 'z', value: 'z' }],
      next: undefined,
      revision,
    })
  })
  await expect(store.list('b', { after: 'a' })).rejects.toThrow(/^after must have the prefix/)
})

it('reads and writes JSON, and reports a value of another type', async () => {
  const store = await openAlone()
  const lists = store.json((value) => {
    if (Array.isArray(value)) return value as number[]
    throw new Error('no array')
  })
  await lists.put('j/1', [1])
  expect(await lists.compareAndSwap('j/1', await lists.get('j/1'), [1, 2])).toBe(true)
  expect((await lists.list('j/')).items).toEqual([{ key: 'j/1', value: [1, 2] }])
  await store.json().put('j/0', null)
  await expect(lists.get('j/0')).rejects.toThrow(
    'key "j/0" must hold JSON of this type: Error: no array',
  )
  await expect(store.json().put('j/2', undefined)).rejects.toThrow(/^value must be JSON/)
  const changes = []
  for await (const change of lists.watch('j/')) if (changes.push(change) === 2) break
  expect(changes).toEqual([
    { key: 'j/0', value: undefined, error: expect.any(TypeError) },
    { key: 'j/1', value: [1, 2] },
  ])
})

it('delivers a value that is not UTF-8 with its bytes', async () => {
  const store = await openAlone()
  const bytes = Uint8Array.of(0xff, 0x41)
  await store.put('jobs/1', bytes)
  const changes = []
  for await (const change of store.watch('jobs/')) {
    if (changes.push(change) === 2) break
    await store.put('jobs/2', bytes)
  }
  expect(changes).toEqual(['jobs/1', 'jobs/2'].map((key) => ({ key, value: '\ufffdA', bytes })))
})

it('resumes the watch of a reader that pauses for more changes than are buffered', async () => {
  const store = await openAlone()
  await store.put('n', '0')
  const values = []
  for await (const { value } of store.watch('n')) {
    const count = values.push(Number(value))
    // The first changes go one by one, so that the watch has caught up before the pause.
    if (count <= 5) await store.increment('n')
    for (let round = 0; count === 6 && round < 120; round++) {
      await Promise.all(Array.from({ length: 10 }, () => store.increment('n')))
    }
    if (count === 1_206) break
  }
  expect(values).toEqual(Array.from({ length: 1_206 }, (_, at) => at))
})

it('deletes a prefix that is too large for one transaction', async () => {
  const store = await openAlone()
  const prefix = 'p'.repeat(400)
  await fill(store, prefix, 6_000)
  await store.put('q', '')
  const success = [{ type: 'delete', range: { prefix } } as const]
  await expect(store.state.transact({ compare: [], success })).rejects.toMatchObject({
    code: 'ERR_KV_TOO_LARGE',
    message: expect.stringContaining('deletePrefix'),
  })
  await store.deletePrefix(prefix)
  expect((await store.list('')).items).toEqual([{ key: 'q', value: '' }])
})
