import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished, vi } from 'vitest'
import { PEERS_MAX } from '../../../src/component/gossip/settings.ts'
import {
  AddressStore,
  EARLY_WRITES_MAX,
  WRITE_INTERVAL_MS,
} from '../../../src/component/gossip/store.ts'

async function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'address-store-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const clock = createVirtualClock()
  const open = () => AddressStore.open({ clock, logger: { log: () => {} } }, join(folder, 'peers'))
  const store = await open()
  const set = (node: number, port: number, version = port): boolean =>
    store.set({ node: `n${node}` as NodeId, version, addresses: [`/ip4/10.0.0.1/tcp/${port}`] })
  const untilStored = (port: number): Promise<boolean> =>
    vi.waitUntil(async () => (await open()).all[0]?.version === port, { timeout: 60_000 })
  return { clock, store, open, set, untilStored }
}

it('a small network is written early, then once in 10 minutes and at the end', async () => {
  const { clock, store, open, set, untilStored } = await setUp()
  for (let port = 0; port <= EARLY_WRITES_MAX; port++) {
    set(0, port)
    clock.advanceSync(0)
    expect(clock.pendingCount).toBe(0)
  }
  await untilStored(EARLY_WRITES_MAX)
  set(0, 100)
  clock.advanceSync(WRITE_INTERVAL_MS - 1)
  expect(clock.pendingCount).toBe(1)
  clock.advanceSync(1)
  await untilStored(100)
  expect(set(0, 100, 101), 'a new version alone is not written').toBe(false)
  expect(clock.pendingCount).toBe(0)
  store.delete('n0' as NodeId)
  await store[Symbol.asyncDispose]()
  expect((await open()).all).toEqual([])
})

it('a large network is never written early, and the oldest node makes room', async () => {
  const { clock, store, open, set } = await setUp()
  for (let node = 0; node < PEERS_MAX; node++) set(node, node)
  clock.advanceSync(0)
  set(PEERS_MAX, PEERS_MAX)
  clock.advanceSync(WRITE_INTERVAL_MS - 1)
  expect(clock.pendingCount).toBe(1)
  await store[Symbol.asyncDispose]()
  const { all } = await open()
  expect([all.length, all[0]?.node]).toEqual([PEERS_MAX, 'n1'])
})
