import { registerHooks } from 'node:module'
import { VALUE_BYTES_MAX } from '@mycelium/interface'
import { Key } from 'interface-datastore'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { createDatastore } from '../src/datastore.ts'
import { CALLERS, collect, useSharedStore } from './standalone/shared-store.ts'

const hooks = registerHooks({
  resolve: (specifier, context, next) =>
    next(
      specifier === 'aegir/chai' ? import.meta.dirname + '/programs/aegir-chai.ts' : specifier,
      context,
    ),
})
const { interfaceDatastoreTests } = await import('interface-datastore-tests')
hooks.deregister()

/** The globals of Mocha, for which the suite is written. Our own time limit applies. */
const MOCHA = {
  describe,
  it: (name: string, run: () => unknown) => test(name, () => run.call({ timeout: () => {} })),
  before: beforeAll,
  after: afterAll,
  beforeEach,
  afterEach,
}
for (const [name, value] of Object.entries(MOCHA)) vi.stubGlobal(name, value)
afterAll(() => void vi.unstubAllGlobals())

const storeOf = useSharedStore()

describe.each(CALLERS)('interface-datastore-tests on a %s', (caller) => {
  interfaceDatastoreTests({
    setup: () => createDatastore(storeOf(caller)),
    teardown: () => storeOf(caller).deletePrefix('datastore/'),
  })
})

test('a batch may exceed a transaction, and its last write of a key counts', async () => {
  const datastore = createDatastore(storeOf('client'), { prefix: 'large' })
  const batch = datastore.batch()
  batch.delete(new Key('a'))
  for (const name of 'abcd') batch.put(new Key(name), new Uint8Array(VALUE_BYTES_MAX).fill(0xff))
  batch.delete(new Key('d'))
  await batch.commit()
  const pairs = await collect(datastore.query({}))
  expect(pairs.map(({ key, value }) => [key.toString(), value.length, value.at(-1)])).toEqual(
    ['/a', '/b', '/c'].map((key) => [key, VALUE_BYTES_MAX, 0xff]),
  )
})

test('a datastore does not see one whose prefix is longer', async () => {
  const [one, other] = ['host1', 'host10'].map((prefix) =>
    createDatastore(storeOf('member'), { prefix }),
  )
  await other!.put(new Key('key'), Uint8Array.of(1))
  for (const query of [{}, { prefix: '' }, { prefix: '0' }]) {
    expect(await collect(one!.queryKeys(query))).toEqual([])
  }
})

test('a batch whose commit has failed keeps its writes for the next', async () => {
  const datastore = createDatastore(storeOf('client'), { prefix: 'again' })
  const [batch, caller] = [datastore.batch(), new AbortController()]
  const keys = Array.from({ length: 200 }, (_, at) => new Key(String(at)))
  for (const key of keys) batch.put(key, Uint8Array.of(1))
  const failed = batch.commit(caller)
  caller.abort(new Error('enough'))
  await expect(failed).rejects.toThrow('enough')
  await batch.commit()
  expect(await collect(datastore.queryKeys({}))).toHaveLength(keys.length)
  await datastore.delete(new Key('0'))
  await batch.commit()
  expect(await datastore.has(new Key('0'))).toBe(false)
})

test("a caller that changes a value which it has read does not change a member's", async () => {
  const datastore = createDatastore(storeOf('member'), { prefix: 'copied' })
  const [key, value] = [new Key('key'), new Uint8Array(1_000).fill(1)]
  await datastore.put(key, value)
  const pairs = await collect(datastore.query({}))
  for (const read of [await datastore.get(key), pairs[0]?.value]) {
    read?.fill(0)
    expect(await datastore.get(key)).toEqual(value)
  }
})
