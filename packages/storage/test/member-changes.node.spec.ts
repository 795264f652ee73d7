/** Tests that volumes survive restarts and changes of the members of real stores. */
import { randomBytes } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openStore, type Store } from '@mycelium/spores'
import { freePorts } from '@mycelium/test-support/member-process'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openStorage, type Storage } from '../src/index.ts'

const PATIENCE = { timeout: 120_000, interval: 100 }
const LONG = { timeout: 360_000 }
const BLOCK = Buffer.alloc(4096, 7)
const create = { sizeBytes: 2 ** 20 }

interface Member {
  readonly cluster: Store
  readonly storage: Storage
}

/** Creates `count` addresses, and starts the first three as the members of a store. */
async function createMembers(count: number) {
  const root = await mkdtemp(join(tmpdir(), 'storage-'))
  const addresses = (await freePorts(count)).map((port) => `127.0.0.1:${port}`)
  const secret = randomBytes(32).toString('hex')
  const running = new Map<number, Member>()
  const stop = async (index: number): Promise<void> => {
    const member = running.get(index)
    running.delete(index)
    await using _cluster = member?.cluster
    await member?.storage.close()
  }
  const addStorage = async (index: number, cluster: Store): Promise<Member> => {
    const directory = join(root, String(index))
    const member = { cluster, storage: await openStorage({ directory, cluster, slowMs: 2_000 }) }
    running.set(index, member)
    return member
  }
  const start = async (index: number, list: readonly number[] = [0, 1, 2]): Promise<Member> => {
    const directory = join(root, String(index))
    const members = list.map((at) => addresses[at]!)
    const cluster = await openStore({ directory, listen: addresses[index]!, members, secret })
    return await addStorage(index, cluster)
  }
  onTestFinished(async () => {
    await Promise.allSettled([...running.keys()].map(stop))
    await rm(root, { recursive: true })
  })
  const first = await Promise.all([0, 1, 2].map((index) => start(index)))
  await Promise.all(first.map(({ cluster }) => cluster.ready({ voters: 3 })))
  return {
    root,
    addresses,
    start,
    stop,
    closeStorage: (index: number) => running.get(index)!.storage.close(),
    reopenStorage: (index: number) => addStorage(index, running.get(index)!.cluster),
    at: (index: number): Member => running.get(index)!,
    erase: (index: number, part = '') => rm(join(root, String(index), part), { recursive: true }),
  }
}

async function writeClosed(storage: Storage, id: string, key?: Uint8Array): Promise<void> {
  await using volume = await storage.open(id, { create, ...(key && { key }) })
  await volume.write(0, BLOCK, { fua: true })
}

async function replicasOf(storage: Storage, id: string): Promise<Record<string, string>> {
  const { copies } = await storage.engine.status(id)
  return Object.fromEntries(copies.map(({ node, state }) => [node, state]))
}

const inSyncOn = (nodes: readonly (string | undefined)[]): Record<string, string> =>
  Object.fromEntries(nodes.map((node) => [node, 'in-sync']))

test('a closed volume survives when each member in turn loses its replicas', LONG, async () => {
  const members = await createMembers(3)
  const key = randomBytes(64)
  await writeClosed(members.at(0).storage, 'web', key)
  await writeClosed(members.at(0).storage, 'gone')
  await members.at(1).storage.engine.remove('gone')
  expect(await members.at(2).storage.list()).toEqual(['web'])
  for (const index of [0, 1, 2]) {
    await members.stop(index)
    await members.erase(index, 'volumes')
    const { cluster, storage } = await members.start(index)
    await (index === 1 ? storage.ready() : cluster.ready({ voters: 3 }))
  }
  await using volume = await members.at(0).storage.open('web', { key })
  expect(await volume.read(0, 4096)).toEqual(BLOCK)
})

test("a storage's ready waits for the vote of an emptied member", LONG, async () => {
  const members = await createMembers(3)
  for (const index of [0, 1, 2]) {
    await members.stop(index)
    await members.erase(index)
    const { cluster, storage } = await members.start(index)
    await storage.ready()
    expect(await cluster.increment('restarts')).toBe(index + 1)
  }
})

test('a volume is created without a member that is down, which catches up', LONG, async () => {
  const members = await createMembers(3)
  await members.stop(2)
  const { storage } = members.at(0)
  await writeClosed(storage, 'web')
  const [a = '', b = '', c = ''] = members.addresses
  expect(await replicasOf(storage, 'web')).toEqual({ ...inSyncOn([a, b]), [c]: 'stale' })
  await (await members.start(2)).storage.ready()
  expect(await replicasOf(storage, 'web')).toEqual(inSyncOn([a, b, c]))
})

test('the replicas of a replaced member move before it is removed', LONG, async () => {
  const members = await createMembers(4)
  await writeClosed(members.at(0).storage, 'closed')
  const list = [0, 1, 3]
  const newcomer = await members.start(3, list)
  await members.stop(0)
  const { cluster, storage } = await members.start(0, list)
  await cluster.ready()
  const open = await storage.open('open', { create: { ...create, replicas: 1 }, ttlMs: 60_000 })
  await open.moveTo([members.at(2).cluster.self])
  await open.write(0, BLOCK, { fua: true })
  await members.stop(1)
  await (await members.start(1, list)).cluster.ready({ voters: 3 })
  const staying = list.map((index) => members.addresses[index])
  expect(await replicasOf(storage, 'closed')).toEqual(inSyncOn(staying))
  await members.stop(2)
  expect(await open.read(0, 4096)).toEqual(BLOCK)
  await using moved = await newcomer.storage.open('closed')
  expect(await moved.read(0, 4096)).toEqual(BLOCK)
})

test('a repair that cannot end holds the removal, and yields to a program', LONG, async () => {
  const members = await createMembers(4)
  await writeClosed(members.at(0).storage, 'web')
  const list = [0, 1, 3]
  // The new member stores no replicas, so the move cannot end.
  await (await members.start(3, list)).storage.close()
  for (const index of [0, 1]) {
    await members.stop(index)
    const { cluster } = await members.start(index, list)
    if (index === 0) await cluster.ready()
  }
  const { cluster } = members.at(1)
  const holder = await vi.waitUntil(async () => {
    const { holder: found, record } = await cluster.leases.read('volume/web')
    return Buffer.from(record).includes(members.addresses[3]!) && found
  }, PATIENCE)
  expect(cluster.changes.leaving()).toEqual([members.addresses[2]])
  const other = members.at(holder === cluster.self ? 0 : 1)
  await using volume = await other.storage.open('web')
  expect(await volume.read(0, 4096)).toEqual(BLOCK)
})

test('no replica leaves a running member whose snapshots are unknown', LONG, async () => {
  const members = await createMembers(4)
  const [staying, leaving] = [members.at(0).cluster.self, members.at(2).cluster.self]
  {
    const { storage } = members.at(2)
    await using volume = await storage.open('web', { create: { ...create, replicas: 1 } })
    await volume.takeSnapshot('first')
    await volume.moveTo([leaving, staying])
  }
  await members.at(2).storage.close()
  await members.start(3, [0, 1, 3])
  for (const index of [0, 1]) {
    await members.stop(index)
    const { cluster } = await members.start(index, [0, 1, 3])
    if (index === 0) await cluster.ready()
  }
  const statuses = (): string => [0, 1].map((at) => members.at(at).cluster.status().message).join()
  await vi.waitFor(() => expect(statuses()).toContain(`may have snapshots on ${leaving}`), PATIENCE)
  expect(await replicasOf(members.at(0).storage, 'web')).toEqual(inSyncOn([leaving, staying]))
})

test('replicas that are newer than a restored record are set aside', LONG, async () => {
  const members = await createMembers(3)
  const backup = join(members.root, 'store.backup')
  const newer = Buffer.alloc(BLOCK.length, 8)
  await writeClosed(members.at(0).storage, 'web')
  await members.at(0).cluster.backup(backup)
  await members.closeStorage(0)
  {
    await using volume = await members.at(1).storage.open('web')
    await volume.write(0, newer, { fua: true })
  }
  await Promise.all([1, 2].map(members.closeStorage))

  const { cluster, storage } = await members.reopenStorage(0)
  await cluster.restore(backup)
  await using _volume = await storage.open('web')
  await Promise.all([1, 2].map(members.reopenStorage))

  const firstBlocks = (index: number): Buffer[] =>
    globSync(join(members.root, `${index}/volumes/copies/*`))
      .toSorted()
      .map((folder) => readFileSync(join(folder, 'image')).subarray(0, BLOCK.length))
  await vi.waitFor(() => {
    expect([0, 1, 2].map(firstBlocks)).toEqual([[BLOCK], [BLOCK, newer], [BLOCK, newer]])
  }, PATIENCE)
  await storage.ready()
})
