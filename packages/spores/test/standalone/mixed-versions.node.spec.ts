/** Stores in which some members run the release 1b4e6eed. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import type { Store } from '../../src/index.ts'
import { PATIENT } from '../node-kit.ts'
import { NO_RELEASE, unpackRelease } from './released-member.ts'
import { createStoreKit } from './store-kit.ts'

async function expectRefusal(store: Store, older: string | undefined): Promise<void> {
  const refusal = {
    code: 'ERR_SPORES_MIXED_VERSIONS',
    message: expect.stringContaining(`${older} runs an older version`),
  }
  // The write that is made in the same turn must not suffer.
  await Promise.all([
    expect(store.increment('hits')).rejects.toMatchObject(refusal),
    expect(store.put('login', 'ada', { ttlMs: 60_000 })).rejects.toMatchObject(refusal),
    store.put('plain', 'new'),
  ])
  await vi.waitFor(() => expect(store.createToken()).rejects.toMatchObject(refusal), PATIENT)
  await expect(store.recover()).rejects.toMatchObject(refusal)
}

/** Returns whether a snapshot in a member's directory has the name of a key. */
async function isInSnapshot(directory: string, key: string): Promise<boolean> {
  const names = (await readdir(directory, { recursive: true })).filter((one) =>
    /snapshot-[\da-f-]+$/.test(one),
  )
  const files = await Promise.all(names.map((name) => readFile(join(directory, name))))
  return files.some((file) => file.includes(key))
}

describe.skipIf(NO_RELEASE)(`a store with a member of 1b4e6eed${NO_RELEASE}`, () => {
  // The first member founds the store, and so it leads.
  it.each([
    ['leads', 0],
    ['follows', 2],
  ])('that %s refuses the new calls, until that member is updated', async (_, index) => {
    const [kit, startOld] = [await createStoreKit(3), unpackRelease()]
    const old = await startOld(kit.optionsOf(index))
    const others = [0, 1, 2].filter((one) => one !== index)
    const stores = await Promise.all(others.map((one) => kit.open(one, { quotaBytes: 2 ** 27 })))
    await Promise.all(stores.map((store) => store.ready({ voters: 3 })))
    await old.call('put', 'swapped', 'old')
    for (const store of stores) await expectRefusal(store, kit.members[index])
    expect(await stores[0]?.compareAndSwap('swapped', 'old', 'new')).toBe(true)
    expect(await old.call('get', 'swapped')).toBe('new')

    await old.kill()
    const updated = await kit.open(index)
    await updated.ready({ voters: 3 })
    expect(await vi.waitFor(() => updated.increment('hits'), PATIENT)).toBe(1)
    expect((await updated.list('')).items.map(({ key }) => key)).toEqual([
      'hits',
      'plain',
      'swapped',
    ])
  })

  it('opens in both versions, until a new call has been made', async () => {
    const [kit, startOld] = [await createStoreKit(1), unpackRelease()]
    const options = kit.optionsOf(0)
    const old = await startOld(options)
    await old.call('put', 'swapped', 'old')
    await old.kill()
    const updated = await kit.open(0)
    expect(await updated.compareAndSwap('swapped', 'old', 'new')).toBe(true)
    await updated.close()
    const reverted = await startOld(options)
    expect(await reverted.call('get', 'swapped')).toBe('new')
    await reverted.kill()

    const store = await kit.open(0)
    await store.increment('hits')
    await vi.waitFor(async () => {
      expect(await isInSnapshot(options.directory, 'swapped')).toBe(true)
    }, PATIENT)
    await store.put('later', '')
    await store.close()
    await expect(startOld(options)).rejects.toThrow('a snapshot of version 3')
  })
})
