import { createCrypto, createSigner, networkIdOf, signRecord } from '@mycelium/identity'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import { jsonCodec, SignedRecordStore, type SignedRecordStoreInit } from '../../src/records.ts'

const signer = createSigner(new Uint8Array(32).fill(1))
const network = networkIdOf(createCrypto(), signer.publicKey)
const schema = z.looseObject({ version: z.literal(1), count: z.int() })
type Counter = z.output<typeof schema>

const KEY = 'counters/a'
const counter = (count: number): Counter => ({ version: 1, count })
const increment = (now = counter(0)) => ({ value: { ...now, count: now.count + 1 } })
const signed = (value: object, at = 1, key = KEY): Uint8Array =>
  signRecord(signer, { network, key }, { at, content: Buffer.from(JSON.stringify(value)) })

function createKit(init: Partial<SignedRecordStoreInit<Counter>> = {}) {
  const clock = createVirtualClock({ startUnixMs: 1_000 })
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const state = group.states[0]!
  const warnings: unknown[] = []
  const logger = { log: (_: string, __: string, fields?: object) => void warnings.push(fields) }
  const deps = { clock, logger, signer, network, state }
  const store = new SignedRecordStore(deps, { codec: jsonCodec(schema), ...init })
  const put = async (value: Uint8Array, key = KEY): Promise<void> => {
    await state.transact({ compare: [], success: [{ type: 'put', key, value }] })
    await clock.advance(0)
  }
  return { clock, state, store, warnings, put }
}

it('stores signed JSON, keeps unknown fields, and never lowers the timestamp', async () => {
  const { state, store, put } = createKit()
  await put(signed({ ...counter(1), later: true }, 5_000))
  const value = { ...counter(2), later: true }
  expect(await store.update(KEY, increment, {})).toEqual({ value, at: 5_001 })
  expect([...(await state.get(KEY))!.value]).toEqual([...signed(value, 5_001)])
})

it('creates a record and its companions, or nothing if one of their keys exists', async () => {
  const { store } = createKit()
  const created = { value: counter(1), alongside: [store.signedPut('taken', Uint8Array.of(1))] }
  expect(await store.create(KEY, created, {})).toBe(true)
  expect(await store.create('counters/b', created, {})).toBe(false)
  expect(await store.create(KEY, { value: counter(2) }, {})).toBe(false)
  expect(await store.list('counters/', {})).toEqual([counter(1)])
})

it('writes nothing for an unchanged value, and deletes together with other keys', async () => {
  const { state, store, put } = createKit()
  await put(signed(counter(1)))
  await put(Uint8Array.of(1), 'taken')
  await store.update(KEY, (value) => ({ value, isUnchanged: true }), {})
  expect(await store.read(KEY, {})).toEqual({ value: counter(1), at: 1 })
  const alongside = [{ type: 'delete', range: { key: 'taken' } } as const]
  await store.update(KEY, () => ({ value: undefined, alongside }), {})
  expect([await store.read(KEY, {}), await state.get('taken')]).toEqual([undefined, undefined])
})

it('retries an update that conflicts with another writer, up to attemptsMax', async () => {
  const { store, put } = createKit({ attemptsMax: 3 })
  const overtaken = (times: number) => async (now?: Counter) => {
    if (times-- > 0) await put(signed(counter((now?.count ?? 0) + 10)))
    return increment(now)
  }
  expect((await store.update(KEY, overtaken(2), {})).value).toEqual(counter(21))
  await expect(store.update(KEY, overtaken(3), {})).rejects.toMatchObject({
    code: 'ERR_NODE_NOT_READY',
    fix: 'try again',
  })
})

const valid = signed(counter(1))
const count = Buffer.from(valid).indexOf('"count":1') + '"count":'.length

it.each([
  ['a bad signature', valid.with(count, '2'.charCodeAt(0)), /not signed by one writer$/],
  ['the signature of another key', signed(counter(1), 1, 'counters/b'), /is not valid/],
  ['no signature', Uint8Array.of(1), /is not valid/],
  ['a later version', signed({ version: 2 }), /of a later version. To do: update this node$/],
])('refuses and reports a record with %s', async (_, bytes, message) => {
  const { store, put } = createKit()
  await put(bytes)
  const refusal = { code: 'ERR_NODE_NOT_READY', message: expect.stringMatching(message) }
  await expect(store.read(KEY, {})).rejects.toMatchObject(refusal)
  await expect(store.update(KEY, increment, {})).rejects.toMatchObject(refusal)
  expect(await store.list('counters/', {})).toEqual([])
})

it('treats an unreadable record as absent if onUnreadable returns', async () => {
  const errors: Error[] = []
  const { store, put } = createKit({ onUnreadable: (error) => void errors.push(error) })
  await put(Uint8Array.of(1))
  expect(await store.read(KEY, {})).toBeUndefined()
  expect(errors).toHaveLength(1)
})

it('watches a prefix, and logs and drops a record that becomes unreadable', async () => {
  const { store, put, warnings } = createKit()
  await put(valid)
  const changes: boolean[] = []
  await using mirror = store.follow({ prefix: 'counters/' }, (one) =>
    changes.push(one.isUnreadable),
  )
  await mirror.whole
  expect(store.values).toEqual([counter(1)])
  await put(signed({ version: 2 }))
  expect([store.values, changes]).toEqual([[], [false, true]])
  expect(warnings).toMatchObject([{ key: KEY }])
})

it('watches one key, ignoring keys that have it as a prefix', async () => {
  const { store, put } = createKit()
  await put(valid)
  await put(signed(counter(2), 1, `${KEY}b`), `${KEY}b`)
  await using mirror = store.follow({ key: KEY })
  await mirror.whole
  expect([...store.cached.keys()]).toEqual([KEY])
})
