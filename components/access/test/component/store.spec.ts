import { NAMESPACES_PREFIX } from '@mycelium/component/records'
import { createCrypto, createSigner, networkIdOf } from '@mycelium/identity'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { expect, it, onTestFinished } from 'vitest'
import { AccessStore } from '../../src/component/store.ts'
import {
  ACCOUNTS_BYTES_MAX,
  KEYS_MAX,
  KEYS_OF_PERSON_MAX,
  PEOPLE_MAX,
} from '../../src/constants.ts'

const many = <Item>(length: number, item: Item): Item[] => Array.from({ length }, () => item)

it('stores the largest accounts that its limits allow, and no more', async () => {
  const [clock, signer] = [createSystemClock(), createSigner(new Uint8Array(32))]
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const network = networkIdOf(createCrypto(), signer.publicKey)
  const store = new AccessStore({
    clock,
    signer,
    network,
    state: group.states[0]!,
    logger: { log: () => {} },
  })
  const value = { version: 1, name: 'shop', quota: {}, reachesLan: false } as const
  await store.namespaces.create(`${NAMESPACES_PREFIX}shop`, { value }, {})
  const person = { name: 'ann', grants: many(3, 'shop=operate') }
  const key = { ...person, kind: 'api', hash: 'h'.repeat(64) } as const
  const room =
    ACCOUNTS_BYTES_MAX - JSON.stringify({ people: [{ name: '', grants: [] }], keys: [] }).length
  const changes = (more: number) => [
    { people: many(PEOPLE_MAX + more, person) },
    { keys: many(KEYS_MAX + more, key) },
    { keys: many(KEYS_OF_PERSON_MAX + more, { ...key, person: 'ann' }) },
    { keys: [], people: [{ name: 'n'.repeat(room + more), grants: [] }] },
  ]
  for (const change of changes(0)) await store.change(() => change, {})
  for (const change of changes(1))
    await expect(store.change(() => change, {})).rejects.toThrow('at most')
})
