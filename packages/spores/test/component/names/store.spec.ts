import { createCrypto, createSigner, networkIdOf, nodeIdOf } from '@mycelium/identity'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { NameStore } from '../../../src/component/names/store.ts'

const signerOf = (seed: number) => createSigner(new Uint8Array(32).fill(seed))
const nodeOf = (seed: number): string => nodeIdOf(signerOf(seed).publicKey)
const [ANN, BOB] = [nodeOf(1), nodeOf(2)]

function createKit() {
  const clock = createVirtualClock({ startUnixMs: 1_000 })
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const state = group.states[0]!
  const signer = signerOf(1)
  const network = networkIdOf(createCrypto(), signer.publicKey)
  const revoked = new Set<string>()
  const isRevoked = (node: string): boolean => revoked.has(node)
  const store = new NameStore({ clock, logger: { log() {} }, signer, network, state, isRevoked })
  /** Lists the names, after checking that each has exactly its two records. */
  const names = async (): Promise<Record<string, string>> => {
    await using mirror = store.follow(() => {})
    await mirror.whole
    const { items } = await state.range({ prefix: 'config/machines/by-name/' })
    const taken = items.map(({ key }) => key.split('/').at(-1))
    expect(taken).toEqual([...store.followed.values()].sort())
    return Object.fromEntries(store.followed)
  }
  return { store, revoked, names }
}

it('nodes that want one name at the same time all get different ones', async () => {
  const { store, names } = createKit()
  await Promise.all([1, 2, 3, 4].map((seed) => store.claim(nodeOf(seed), 'pi', {})))
  expect(Object.values(await names()).sort()).toEqual(['pi', 'pi-2', 'pi-3', 'pi-4'])
})

it('a node gets one name, however often it asks', async () => {
  const { store, names } = createKit()
  await Promise.all([store.claim(ANN, 'ann', {}), store.claim(ANN, 'anna', {})])
  await store.claim(ANN, 'queen', {})
  expect(await names()).toEqual({ [ANN]: 'ann' })
})

it('of two renames to one name, one is refused, and the former name becomes free', async () => {
  const { store, names } = createKit()
  await Promise.all([store.claim(ANN, 'ann', {}), store.claim(BOB, 'bob', {})])
  const rename = (node: string, name: string) => store.change(node, () => ({ node, name }), {})
  const renames = await Promise.allSettled([ANN, BOB].map((node) => rename(node, 'pi')))
  expect(renames).toMatchObject([
    { value: { name: 'ann' } },
    { reason: { code: 'ERR_NODE_CONFLICT' } },
  ])
  await rename(BOB, 'ann')
  expect(await names()).toEqual({ [ANN]: 'pi', [BOB]: 'ann' })
})

it('a new node takes the name of a revoked one whose records are still there', async () => {
  const { store, revoked, names } = createKit()
  await store.claim(ANN, 'pi', {})
  revoked.add(ANN)
  await store.claim(BOB, 'pi', {})
  expect(await names()).toEqual({ [BOB]: 'pi' })
})

it('remembers the name of a revoked node after another node has taken it', async () => {
  const { store, revoked, names } = createKit()
  await store.claim(ANN, 'pi', {})
  revoked.add(ANN)
  expect(await store.lastNameOf(ANN, {})).toBe('pi')
  expect(await store.lastNameOf(BOB, {})).toBeUndefined()
  await store.claim(BOB, 'pi', {})
  expect(await names()).toEqual({ [BOB]: 'pi' })
  expect(await store.lastNameOf(ANN, {})).toBe('pi')
})
