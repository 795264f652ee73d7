/** A store of one member with one client, for a test suite that is not ours and has many cases. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '@mycelium/test-support/member-process'
import { afterAll, beforeAll } from 'vitest'
import { connectStore, openStore, type StoreClient } from '../../src/index.ts'
import { SECRET } from './store-kit.ts'

export const CALLERS = ['member', 'client'] as const
type Caller = (typeof CALLERS)[number]

/** Keeps the store open for all tests of a file. They get it from the returned function. */
export function useSharedStore(): (caller: Caller) => StoreClient {
  let directory: string
  let opened: Record<Caller, StoreClient>
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'mycelium-store-'))
    const listen = `127.0.0.1:${(await freePorts(1))[0]}`
    const member = await openStore({ directory, listen, members: [listen], secret: SECRET })
    await member.ready()
    const client = await connectStore({ members: [listen], token: await member.createToken() })
    opened = { member, client }
  })
  afterAll(async () => {
    await opened.client.close()
    await opened.member.close()
    await rm(directory, { recursive: true })
  })
  return (caller) => opened[caller]
}

export async function collect<Item>(items: Iterable<Item> | AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = []
  for await (const item of items) all.push(item)
  return all
}
