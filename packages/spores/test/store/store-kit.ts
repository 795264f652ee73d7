/** The members of a store in one process, on free loopback ports. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '@mycelium/test-support/member-process'
import { onTestFinished } from 'vitest'
import { openStore, type Store, type StoreOptions } from '../../src/index.ts'

export const SECRET = '3f9c1d7a5be2480c96d1e7b3a4c85f02'

export interface StoreKit {
  readonly members: readonly string[]
  optionsOf(index: number): StoreOptions
  /** Opens a member, which is closed when the test ends. */
  open(index: number, options?: Partial<StoreOptions>): Promise<Store>
  wipe(index: number): Promise<void>
}

/** The member with the index 0 is the one that founds. */
export async function createStoreKit(count: number): Promise<StoreKit> {
  const root = await mkdtemp(join(tmpdir(), 'mycelium-store-'))
  const members = (await freePorts(count)).map((port) => `127.0.0.1:${port}`).toSorted()
  const opened: Store[] = []
  onTestFinished(async () => {
    await Promise.all(opened.map((store) => store.close()))
    await rm(root, { recursive: true })
  })
  const optionsOf = (index: number): StoreOptions => {
    const listen = members[index] ?? ''
    return { directory: join(root, String(index)), listen, members, secret: SECRET }
  }
  return {
    members,
    optionsOf,
    open: async (index, options) => {
      const store = await openStore({ ...optionsOf(index), ...options })
      opened.push(store)
      return store
    },
    wipe: (index) => rm(optionsOf(index).directory, { recursive: true }),
  }
}
