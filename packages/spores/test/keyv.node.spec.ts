import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import Keyv from 'keyv'
import * as vitest from 'vitest'
import { describe, expect, test } from 'vitest'
import { createKeyvAdapter } from '../src/keyv.ts'
import { CALLERS, collect, useSharedStore } from './standalone/shared-store.ts'

const storeOf = useSharedStore()

describe.each(CALLERS)('@keyv/test-suite on a %s', (caller) => {
  for (const suite of [keyvTestSuite, keyvIteratorTests]) {
    describe(suite.name, () => suite(vitest, Keyv, () => createKeyvAdapter(storeOf(caller))))
  }
})

const keyvOf = (namespace: string): Keyv =>
  new Keyv({
    store: createKeyvAdapter(storeOf('client'), { prefix: 'own/' }),
    namespace,
    useKeyPrefix: false,
    throwOnErrors: true,
  })

test('the store deletes an expired key that nobody reads, whatever number the TTL is', async () => {
  const keyv = keyvOf('ttl')
  await Promise.all([0.5, -1, 1e15].map((ttl) => keyv.set(String(ttl), 'value', ttl)))
  await expect
    .poll(() => storeOf('member').list('own/ttl/'), { timeout: 60_000 })
    .toMatchObject({ items: [{ key: 'own/ttl/1000000000000000' }] })
})

test('clear and iterator cover all pages of their namespace, and no other', async () => {
  const [keyv, other] = [keyvOf('a'), keyvOf('a/b')]
  await other.set('key', 'kept')
  await Promise.all(Array.from({ length: 1_001 }, (_, at) => keyv.set(String(at), at)))
  expect(await collect(keyv.iterator!(undefined))).toHaveLength(1_001)
  await keyv.clear()
  expect([await keyv.get('0'), await other.get('key')]).toEqual([undefined, 'kept'])
})
