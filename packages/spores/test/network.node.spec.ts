/** Tests the registry across a network of nodes in one process. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { nodeRecordOf, RegistryNetwork } from './discovery/registry-network.ts'

const NODES = 30
const SERVICES = 100
const DEADLINE = { timeout: 60_000, interval: 20 } as const

describe(`a registry of ${NODES} nodes, 3 of them replicas`, { timeout: 120_000 }, () => {
  let folder: string
  let network: RegistryNetwork
  const seen = new Map<NodeId, string | undefined>()

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'mycelium-network-'))
    network = await RegistryNetwork.begin({
      ...{ folder, nodes: NODES, voters: 3 },
      onNode: (seenBy, record) => seen.set(seenBy, record?.version),
    })
    await network.register(SERVICES)
  }, 120_000)

  afterAll(async () => {
    await network[Symbol.asyncDispose]()
    await rm(folder, { recursive: true })
  })

  it('shows every service on every node, attributed to the node that signed it', async () => {
    const expected = Array.from({ length: SERVICES }, (_, index) => ({
      service: 'web',
      node: network.nodes[index % NODES]?.id,
      name: `instance-${index}`,
      endpoints: [`/ip4/192.0.2.1/tcp/${index + 1}`],
      version: '1.0.0',
    }))
    for (const { registry } of network.nodes) {
      await vi.waitFor(() => expect(registry.services()).toHaveLength(SERVICES), DEADLINE)
      const known = registry.services('web').map(({ at: _, ...service }) => service)
      expect(new Set(known)).toEqual(new Set(expected))
    }
  })

  it('propagates a change to every node', async () => {
    const [writer] = network.nodes.slice(-1)
    await writer?.registry.announce(nodeRecordOf('2.0.0'))
    await vi.waitFor(() => expect(seen.size).toBe(NODES), DEADLINE)
    expect(new Set(seen.values())).toEqual(new Set(['2.0.0']))
    const known = network.nodes.map(({ registry }) => registry.nodes.map(({ node }) => node))
    expect(known).toEqual(Array(NODES).fill([writer?.id]))
  })

  it('removes a service that has gone from every node', async () => {
    await network.nodes[0]?.registry.deregister('web', 'instance-0')
    for (const { registry } of network.nodes) {
      await vi.waitFor(() => expect(registry.services()).toHaveLength(SERVICES - 1), DEADLINE)
    }
  })
})
