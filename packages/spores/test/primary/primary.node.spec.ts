/** Nodes through the public API: when they become ready, and how a stop ends pending calls. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { expect, it, onTestFinished } from 'vitest'
import { MESSAGE_BYTES_MAX } from '../../src/constants.ts'
import { createPrimary, foundGroup, type Primary } from '../../src/index.ts'

const clock = createSystemClock()
const random = createSystemRandom()
const [REPLICA, CLIENT] = ['keeper', 'client'] as unknown as readonly [NodeId, NodeId]

/** Starts a sole replica and a client, which are not connected yet. */
async function startTwo(): Promise<{
  readonly replica: Primary
  readonly client: Primary
  connect(): void
}> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-primary-'))
  await foundGroup({ random }, { folder, self: REPLICA })
  const networks = [1, 2, 3].map(() =>
    createMemoryTransports({ clock }, [REPLICA, CLIENT], { messageBytesMax: MESSAGE_BYTES_MAX }),
  )
  for (const network of networks) network.disconnect(REPLICA, CLIENT)
  const create = (at: number, init: { readonly folder?: string }): Primary => {
    const [raft, primary, leases] = networks.map(({ transports }) => transports[at])
    if (!raft || !primary || !leases) throw new Error('no transport')
    const policy = { refusal: () => undefined, membersRefusal: () => undefined }
    const transports = { raft, primary, leases }
    return createPrimary({ clock, random, logger: { log: () => {} }, policy, transports }, init)
  }
  const [replica, client] = [create(0, { folder }), create(1, {})]
  onTestFinished(async () => {
    await Promise.all([client.stop(), replica.stop()])
    await rm(folder, { recursive: true })
  })
  await Promise.all([client.start(), replica.start()])
  const connect = (): void => {
    for (const network of networks) network.connect(REPLICA, CLIENT)
  }
  return { replica, client, connect }
}

it('is ready when the state and leases respond', async () => {
  const { replica, client, connect } = await startTwo()
  await replica.ready()
  const reason = new Error('no patience')
  const controller = new AbortController()
  const given = client.ready({ signal: controller.signal })
  controller.abort(reason)
  await expect(given).rejects.toBe(reason)
  const order: string[] = []
  const ready = client.ready().then(() => order.push('ready'))
  await replica.state.get('kv/a')
  order.push('connected')
  connect()
  await ready
  expect(order).toEqual(['connected', 'ready'])
  const record = new Uint8Array()
  const lease = await client.leases.acquire('one', { ttlMs: 5_000, record, wait: false })
  expect(lease.epoch).toBe(1n)
})

it('stop ends its watch loops and any wait for readiness', async () => {
  const { replica, client } = await startTwo()
  await replica.ready()
  const count = async (items: AsyncIterable<unknown>): Promise<number> => {
    let found = 0
    for await (const _ of items) found++
    return found
  }
  const loops = Promise.all([
    count(replica.state.watch({ prefix: 'kv/' }, { from: 1n })),
    count(replica.leases.watch('one')),
    count(client.state.watch({ prefix: 'kv/' })),
    count(client.leases.watch('one')),
  ])
  await replica.leases.read('one')
  const waiting = expect(client.ready()).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
  await Promise.all([client.stop(), replica.stop()])
  await waiting
  const [changes, views, ...ofClient] = await loops
  expect(changes).toBeLessThanOrEqual(1) // progress
  expect([views, ...ofClient]).toEqual([1, 0, 0])
  await expect(replica.ready()).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
})
