/** One client reaches each of its limits, while the member and another client keep working. */
import { once } from 'node:events'
import { expect, it, vi } from 'vitest'
import type { PrimaryRequest } from '../../src/index.ts'
import {
  CLIENT_LOCKS_MAX,
  CLIENT_MESSAGE_BYTES_MAX,
  CLIENT_REQUESTS_MAX,
  CLIENT_SESSIONS_A_MINUTE_MAX,
} from '../../src/standalone/client-limits.ts'
import { PATIENT } from '../node-kit.ts'
import { rawClient } from './raw-client.ts'
import { createStoreKit } from './store-kit.ts'

async function scene() {
  const kit = await createStoreKit(1)
  const store = await kit.open(0)
  await store.ready()
  const raw = await rawClient({ member: store.self, token: await store.createToken() })
  return { kit, store, raw, other: await kit.connect(store) }
}

it('refuses a request beyond those that a client may have open', async () => {
  const { raw, other } = await scene()
  const poll = { type: 'poll', range: { key: 'k' }, from: 1n, waitMs: 60_000 } as const
  const polls = Array.from({ length: CLIENT_REQUESTS_MAX }, () => raw.ask([poll]))
  await expect(raw.ask([poll])).rejects.toMatchObject({ remoteCode: 'ERR_TRANSPORT_BUSY' })
  await other.put('k', 'v')
  const changed = [{ type: 'changes', batches: [{ changes: [{ key: 'k' }] }] }]
  expect(await Promise.all(polls)).toMatchObject(polls.map(() => changed))
})

it('refuses sessions that would evict those of others', async () => {
  const { raw, other } = await scene()
  const answers = await raw.ask(Array.from({ length: 1_024 }, () => ({ type: 'open-session' })))
  expect(answers.filter(({ type }) => type === 'session')).toHaveLength(
    CLIENT_SESSIONS_A_MINUTE_MAX,
  )
  expect(answers.at(-1)).toEqual({ type: 'failed', why: { code: 'busy' } })
  await other.put('k', 'v')
})

it('ends the link at a frame that is too long, and refuses a malformed batch', async () => {
  const { raw, store, other } = await scene()
  const malformed = raw.transport.request(store.self, Uint8Array.of(1, 99))
  await expect(malformed).rejects.toMatchObject({ remoteCode: 'ERR_SPORES_WIRE' })
  const frame = { kind: 'request', id: 9, transport: 'primary' } as const
  raw.link.send({ ...frame, payload: new Uint8Array(CLIENT_MESSAGE_BYTES_MAX + 1_024) })
  expect((await raw.ended).cause).toBeInstanceOf(RangeError)
  await other.put('k', 'v')
})

it('reads no more ranges for a batch than fit its response, and is asked again', async () => {
  const { raw, store, other } = await scene()
  await Promise.all([0, 1, 2].map((at) => store.put(`k/${at}`, new Uint8Array(50_000))))
  const range = { prefix: 'k/' }
  const read: PrimaryRequest = { type: 'range', range, limit: 10, isLinearizable: true }
  const answers = await raw.ask([...Array.from({ length: 1_000 }, () => read), { type: 'members' }])
  expect(answers[0]).toMatchObject({ type: 'range' })
  expect(answers.at(-1)).toEqual({ type: 'failed', why: { code: 'busy' } })
  const pages = await Promise.all(Array.from({ length: 40 }, () => other.state.range(range)))
  expect(pages.map(({ items }) => items.length)).toEqual(pages.map(() => 3))
})

it('serves more watches of a client than may wait at the member', async () => {
  const { store, other } = await scene()
  const from = (await store.put('before', '')) + 1n
  const watches = Array.from({ length: 2 * CLIENT_REQUESTS_MAX }, async (_, at) => {
    for await (const { changes } of other.state.watch({ key: `k/${at}` }, { from })) {
      if (changes.length > 0) return changes[0]?.key
    }
    return undefined
  })
  await Promise.all(watches.map((_, at) => other.put(`k/${at}`, 'v')))
  expect(await Promise.all(watches)).toEqual(watches.map((_, at) => `k/${at}`))
})

it('refuses a lock beyond those that a client may have', async () => {
  const { kit, store, other } = await scene()
  const client = await kit.connect(store)
  let count = 0
  const work = ({ signal }: { signal: AbortSignal }) => (count++, once(signal, 'abort'))
  const locks = Promise.allSettled(
    Array.from({ length: CLIENT_LOCKS_MAX }, (_, at) =>
      client.lock(`${at}`, work, { ttlMs: 60_000 }),
    ),
  )
  await vi.waitFor(() => expect(count).toBe(CLIENT_LOCKS_MAX), PATIENT)
  await expect(client.lock('more', work)).rejects.toMatchObject({ code: 'ERR_LEASE_FULL' })
  expect(await other.lock('more', () => 'ran')).toBe('ran')
  await client.close()
  await locks
})
