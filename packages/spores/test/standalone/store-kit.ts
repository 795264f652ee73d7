/** The members of a store in one process, on free loopback ports. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '@mycelium/test-support/member-process'
import { expect, onTestFinished, vi } from 'vitest'
import {
  type ConnectOptions,
  connectStore,
  openStore,
  type Store,
  type StoreClient,
  type StoreOptions,
} from '../../src/index.ts'
import { PATIENT } from '../node-kit.ts'

export const SECRET = '3f9c1d7a5be2480c96d1e7b3a4c85f02'

export interface StoreKit {
  readonly members: readonly string[]
  optionsOf(index: number): StoreOptions
  /** Opens a member, which is closed when the test ends. */
  open(index: number, options?: Partial<StoreOptions>): Promise<Store>
  /** Opens all members, and waits until all vote. */
  openAll(): Promise<Store[]>
  /** Connects a client with a new token of a member. It is closed when the test ends. */
  connect(member: Store | undefined, options?: Partial<ConnectOptions>): Promise<StoreClient>
  wipe(index: number): Promise<void>
}

export async function untilStatus(store: Store, text: string): Promise<void> {
  await vi.waitFor(() => expect(store.status().message).toContain(text), PATIENT)
}

/** The member with the index 0 is the one that founds. */
export async function createStoreKit(count: number): Promise<StoreKit> {
  const root = await mkdtemp(join(tmpdir(), 'mycelium-store-'))
  const members = (await freePorts(count)).map((port) => `127.0.0.1:${port}`).toSorted()
  const opened: StoreClient[] = []
  onTestFinished(async () => {
    await Promise.all(opened.map((store) => store.close()))
    await rm(root, { recursive: true })
  })
  const optionsOf = (index: number): StoreOptions => {
    const listen = members[index] ?? ''
    return { directory: join(root, String(index)), listen, members, secret: SECRET }
  }
  const kit: StoreKit = {
    members,
    optionsOf,
    open: async (index, options) => {
      const store = await openStore({ ...optionsOf(index), ...options })
      opened.push(store)
      return store
    },
    openAll: async () => {
      const stores = await Promise.all(members.map((_, index) => kit.open(index)))
      await Promise.all(stores.map((store) => store.ready({ voters: count })))
      return stores
    },
    connect: async (member, options) => {
      const client = await connectStore({ members, token: await member?.createToken(), ...options })
      opened.push(client)
      return client
    },
    wipe: (index) => rm(optionsOf(index).directory, { recursive: true }),
  }
  return kit
}
