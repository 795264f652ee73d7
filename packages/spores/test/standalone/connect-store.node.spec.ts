import { once } from 'node:events'
import { expect, it, vi } from 'vitest'
import { connectStore, type Store, type StoreChange } from '../../src/index.ts'
import { PATIENT } from '../node-kit.ts'
import { rawClient } from './raw-client.ts'
import { createStoreKit } from './store-kit.ts'

it('a client that knows one member follows the leader, and its watch misses nothing', async () => {
  const kit = await createStoreKit(3)
  const stores = await kit.openAll()
  const leader = stores.find((store) => store.status().isLeader)
  const client = await kit.connect(leader, { members: [leader?.self ?? ''] })
  const watch = client.watch('k/')[Symbol.asyncIterator]()
  const next = async (): Promise<StoreChange> => (await watch.next()).value as StoreChange
  await client.put('k/0', 'before')
  expect(await next()).toMatchObject({ key: 'k/0', value: 'before' })

  const writes = Array.from({ length: 50 }, (_, at) => client.put(`k/${at + 1}`, 'during'))
  await leader?.close()
  expect(new Set(await Promise.all(writes)).size).toBe(50)
  await client.lock('after', ({ fenced }) => fenced.put('k/51', 'after'))
  const keys: string[] = []
  while (keys.at(-1) !== 'k/51') keys.push((await next()).key)
  expect(keys.toSorted()).toEqual(Array.from({ length: 51 }, (_, at) => `k/${at + 1}`).toSorted())
})

it('a client outlasts a restart of all members, and loses its lock by the TTL', async () => {
  const kit = await createStoreKit(1)
  const first = await kit.open(0)
  const client = await kit.connect(first)
  await client.put('k', 'kept')
  const work = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
    await Promise.all([once(signal, 'abort'), first.close()])
  }
  await expect(client.lock('job', work, { ttlMs: 1_000 })).rejects.toMatchObject({
    code: 'ERR_LEASE_LOST',
  })
  const second = await kit.open(0)
  await client.ready()
  expect(await client.get('k')).toBe('kept')
  expect(await second.lock('job', ({ epoch }) => epoch)).toBe(2n)
})

it('a call of a connected client says that its token no longer fits', async () => {
  const kit = await createStoreKit(1)
  const first = await kit.open(0)
  const client = await kit.connect(first)
  await first.close()
  await kit.open(0, { secret: crypto.randomUUID() })
  await expect(client.get('k')).rejects.toMatchObject({
    code: 'ERR_KV_UNAVAILABLE',
    message: expect.stringContaining(`the token does not fit ${first.self}`),
  })
})

it('a client with a signal waits for a member that starts later', async () => {
  const kit = await createStoreKit(1)
  const first = await kit.open(0)
  const token = await first.createToken()
  await first.close()
  const failed = Promise.withResolvers<string>()
  const logger = { log: (_: string, message: string) => failed.resolve(message) }
  const { signal } = new AbortController()
  const connecting = connectStore({ members: kit.members, token, logger, signal })
  expect(await failed.promise).toContain('ECONNREFUSED')
  await kit.open(0)
  await using client = await connecting
  expect(await client.get('absent')).toBeUndefined()
})

it.for(['new', 'restored'])('a watch ends if a %s store is founded again', async (kind) => {
  const kit = await createStoreKit(1)
  const first = await kit.open(0)
  await first.ready()
  if (kind === 'restored') await first.recover()
  const client = await kit.connect(first)
  for (const value of ['a', 'b', 'c']) await client.put('k', value)
  const watch = client.watch('k')[Symbol.asyncIterator]()
  await watch.next()
  const ended = expect(watch.next()).rejects.toMatchObject({ code: 'ERR_KV_COMPACTED' })
  await first.close()
  await kit.wipe(0)
  await kit.open(0)
  await ended
  expect(await client.increment('n')).toBe(1)
  expect(await client.get('n', { consistency: 'stale' })).toBe('1')
})

it('a member that is removed or has lost its leader sends watches to the others', async () => {
  const kit = await createStoreKit(3)
  const [removed, ...others] = (await kit.openAll()) as [Store, Store, Store]
  const token = await removed.createToken()
  const expectPoll = async (member: Store, answer: object): Promise<void> => {
    const raw = await rawClient({ member: member.self, token })
    const poll = { type: 'poll', range: { key: 'k' }, from: 1n, waitMs: 0 } as const
    await vi.waitFor(async () => expect(await raw.ask([poll])).toMatchObject([answer]), PATIENT)
  }
  const [served, refused] = [{ type: 'changes' }, { why: { code: 'not-leader' } }]
  await expectPoll(removed, served)
  const staying: Store[] = []
  for (const [at, before] of others.entries()) {
    await before.close()
    const store = await kit.open(at + 1, { members: kit.members.slice(1) })
    await store.ready()
    staying.push(store)
  }
  await expectPoll(removed, refused)
  // Of two members, only one votes.
  const findLeader = () => staying.find((store) => store.status().isLeader)
  const leader = await vi.waitUntil(findLeader, PATIENT)
  const other = staying.find((store) => store !== leader) as Store
  await expectPoll(other, served)
  await leader.close()
  await expectPoll(other, refused)
}, 240_000)
