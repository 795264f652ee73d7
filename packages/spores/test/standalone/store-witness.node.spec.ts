import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { openWitness } from '@mycelium/places'
import { describe, expect, it } from 'vitest'
import type { Store } from '../../src/index.ts'
import { createStoreKit, type StoreKit, untilStatus } from './store-kit.ts'

async function witnessOf(kit: StoreKit, name = 'witness'): Promise<ReturnType<typeof openWitness>> {
  const folder = join(kit.optionsOf(0).directory, '..', name)
  await mkdir(folder)
  return openWitness(pathToFileURL(folder).href)
}

describe('two members and a witness', { timeout: 240_000 }, () => {
  it('tolerate the failure of either, and the loss of its directory', async () => {
    const kit = await createStoreKit(2)
    const witness = await witnessOf(kit)
    const stores = await Promise.all([0, 1].map((index) => kit.open(index, { witness })))
    await Promise.all(stores.map((store) => store.ready({ voters: 3 })))
    for (const index of [0, 1, 0]) {
      const other = stores[1 - index] as Store
      await untilStatus(other, '2 voters and a witness, tolerates 1 failure')
      await stores[index]?.close()
      if (index === 1) await kit.wipe(index)
      await other.ready()
      await other.lock('lock', async ({ fenced }) => {
        await fenced.put('count', String(Number((await other.get('count')) ?? 0) + 1))
      })
      await (stores[index] = await kit.open(index, { witness })).ready()
    }
    expect(await stores[0]?.get('count')).toBe('3')
  })

  it('are made of two members by a rolling restart', async () => {
    const kit = await createStoreKit(2)
    const witness = await witnessOf(kit)
    const stores = await Promise.all([0, 1].map((index) => kit.open(index)))
    await stores[1]?.put('key', 'value')
    for (const index of [0, 1]) {
      await stores[index]?.close()
      await (stores[index] = await kit.open(index, { witness })).ready()
    }
    await stores[0]?.close()
    await stores[1]?.ready()
    expect(await stores[1]?.get('key')).toBe('value')
  })

  it.for(['another witness', 'a third member'])('are ready once %s votes', async (next) => {
    const kit = await createStoreKit(3)
    const pair = { members: kit.members.slice(0, 2), witness: await witnessOf(kit) }
    const stores = await Promise.all([0, 1].map((index) => kit.open(index, pair)))
    await Promise.all(stores.map((store) => store.ready()))
    await stores[1]?.put('key', 'value')
    const isGrowing = next === 'a third member'
    const options = isGrowing ? {} : { ...pair, witness: await witnessOf(kit, 'next') }
    if (isGrowing) await kit.open(2)
    for (const index of [0, 1]) {
      await stores[index]?.close()
      await (stores[index] = await kit.open(index, options)).ready()
    }
    await stores[0]?.close()
    await stores[1]?.ready()
    expect(await stores[1]?.get('key')).toBe('value')
  })
})
