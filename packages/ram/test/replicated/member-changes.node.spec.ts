/** Tests that a memory survives restarts and changes of the members of real stores. */
import { randomUUID } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openStore, type Store } from '@mycelium/spores'
import { freePorts } from '@mycelium/test-support/member-process'
import { expect, it, onTestFinished, vi } from 'vitest'
import { decodeRecord } from '../../src/core/holders.ts'
import { type Draft, replicate, type ReplicatedMemory } from '../../src/index.ts'

const PATIENCE = { timeout: 120_000, interval: 50 }
const LONG = { timeout: 360_000 }

const increment = (draft: Draft): number => ++draft.view(Uint32Array, 0, 1)[0]!

async function recordedProcessOf({ leases, self }: Store): Promise<string | undefined> {
  const record = decodeRecord('ram/count', (await leases.read('ram/count')).record)
  return record?.holders.find(({ member }) => member === self)?.incarnation
}

async function createMembers(count: number, standbysMin: number) {
  const root = await mkdtemp(join(tmpdir(), 'ram-'))
  const addresses = (await freePorts(count)).map((port) => `127.0.0.1:${port}`)
  const secret = randomUUID()
  const running = new Map<number, { cluster: Store; memory?: ReplicatedMemory }>()
  /** The store closes first, so the memory neither hands over nor releases its lease. */
  const stop = async (index: number): Promise<void> => {
    const member = running.get(index)
    running.delete(index)
    await member?.cluster.close()
    await member?.memory?.close()
  }
  const openMember = async (index: number, list: readonly number[]): Promise<Store> => {
    await stop(index)
    const [directory, listen] = [join(root, String(index)), addresses[index]!]
    const members = list.map((at) => addresses[at]!)
    const cluster = await openStore({ directory, listen, members, secret })
    running.set(index, { cluster })
    return cluster
  }
  const openMemory = async (index: number): Promise<ReplicatedMemory> => {
    const member = running.get(index)!
    const options = { name: 'count', bytes: 2 ** 20, standbysMin, whenLost: 'reset' } as const
    return (member.memory = await replicate({ cluster: member.cluster, ...options }))
  }
  const start = async (index: number, list: readonly number[] = [0, 1, 2]): Promise<Store> => {
    const cluster = await openMember(index, list)
    await openMemory(index)
    return cluster
  }
  /** Adds one, at whichever member is the primary. */
  const countOn = async (): Promise<number> => {
    const isPrimary = (one?: ReplicatedMemory): boolean => one?.role === 'primary'
    const find = () => [...running.values()].map(({ memory }) => memory).find(isPrimary)
    return await (await vi.waitUntil(find, PATIENCE)).update(increment)
  }
  onTestFinished(async () => {
    await Promise.all([...running.keys()].map(stop))
    await rm(root, { recursive: true })
  })
  const first = await Promise.all([0, 1, 2].map((index) => start(index)))
  await Promise.all(first.map((cluster) => cluster.ready({ voters: 3 })))
  expect(await countOn()).toBe(1)
  await Promise.all([...running.values()].map(({ memory }) => memory!.ready()))
  const erase = (index: number) => rm(join(root, String(index)), { recursive: true })
  const messages = (): string[] => [...running.values()].map((one) => one.cluster.status().message)
  return { addresses, erase, start, stop, openMember, openMemory, countOn, messages }
}

it("a rolling restart that waits only for the store's ready loses nothing", LONG, async () => {
  const members = await createMembers(3, 1)
  for (const index of [0, 1, 2]) {
    const cluster = await members.openMember(index, [0, 1, 2])
    await cluster.ready()
    const former = await recordedProcessOf(cluster)
    const memory = await members.openMemory(index)
    await cluster.ready({ voters: 3 })
    expect([undefined, former]).not.toContain(await recordedProcessOf(cluster))
    expect(memory.resets).toBe(0)
  }
  expect(await members.countOn()).toBe(2)
})

it("a memory's ready waits for the vote of an emptied member", LONG, async () => {
  const members = await createMembers(3, 1)
  for (const index of [0, 1, 2]) {
    await members.stop(index)
    await members.erase(index)
    const cluster = await members.openMember(index, [0, 1, 2])
    let isAsked = false
    // Only the store's `ready` asks its holds.
    cluster.changes.hold(() => void (isAsked = true))
    await (await members.openMemory(index)).ready()
    expect(isAsked).toBe(true)
  }
  expect(await members.countOn()).toBe(2)
})

it('leaving members are removed only when one that stays holds the memory', LONG, async () => {
  const members = await createMembers(3, 0)
  const cluster = await members.openMember(0, [0])
  await cluster.ready()
  await members.start(1, [0])
  const leaving = [members.addresses[1], members.addresses[2]].sort()
  await vi.waitFor(() => expect(cluster.changes.leaving()).toEqual(leaving), PATIENCE)
  // The record may still name the stopped holder. Then only the primary knows of the obstacle.
  await vi.waitFor(() => expect(members.messages().join()).toContain('memory count'), PATIENCE)
  await members.openMemory(0)
  await cluster.ready()
  await Promise.all([1, 2].map(members.stop))
  expect(await members.countOn()).toBe(2)
})
