import { text } from 'node:stream/consumers'
import type { NodeId } from '@mycelium/interface'
import { JumpingClock } from '@mycelium/rhizomorph/testing'
import { describe, expect, it } from 'vitest'
import { createEndpoint, serveInstances, type Endpoint } from '../src/index.ts'
import { MemoryNetwork } from './memory-channels.ts'
import { HOST, until } from './endpoint-kit.ts'
import { echo, isReset, reach } from './echo-kit.ts'

describe('the server side', () => {
  it('connects only to configured services, and only for authorized nodes', async () => {
    const network = new MemoryNetwork()
    const clock = new JumpingClock()
    const [server, client] = ['server', 'client'] as NodeId[] as [NodeId, NodeId]
    await using service = await echo('one')
    const target = { host: HOST, port: service.port }
    await using serving = serveInstances(
      { channels: network.provider(server), clock },
      {
        services: { open: target, closed: target },
        targetOf: (name) => (name === 'found' ? target : undefined),
        mayUse: (_, name) => name !== 'closed',
      },
    )
    await serving.start()
    const outcomes: string[] = []
    for (const name of ['open', 'found', 'closed', 'other', 'toString']) {
      await using endpoint = createEndpoint(
        {
          channels: network.provider(client),
          clock,
          logger: {
            log: (_level, _event, fields) => {
              outcomes.push(`${name}: ${(fields as { error: Error }).error.message}`)
            },
          },
        },
        { service: name, listen: { host: HOST, port: 0 }, instances: [{ node: server }] },
      )
      await endpoint.start()
      await reach(endpoint).then(
        (reached) => outcomes.push(`${name}: ${reached.name}`),
        () => {},
      )
    }
    expect(outcomes).toEqual([
      'open: one',
      'found: one',
      'closed: server refuses a stream: this node may not use the service',
      'other: server refuses a stream: it does not offer the service',
      'toString: server refuses a stream: it does not offer the service',
    ])
  })

  it('closes only the connections of a member that loses its permission', async () => {
    const network = new MemoryNetwork()
    const clock = new JumpingClock()
    const server = 'server' as NodeId
    await using service = await echo('one')
    const [allowed, rights] = [new Set(['ann', 'bob']), new EventTarget()]
    const services = { open: { host: HOST, port: service.port } }
    await using serving = serveInstances(
      { channels: network.provider(server), clock },
      { services, mayUse: (node) => allowed.has(node), rights },
    )
    const endpointOf = (node: string): Endpoint =>
      createEndpoint(
        { channels: network.provider(node as NodeId), clock },
        { service: 'open', listen: { host: HOST, port: 0 }, instances: [{ node: server }] },
      )
    await using ann = endpointOf('ann')
    await using bob = endpointOf('bob')
    await Promise.all([serving, ann, bob].map((one) => one.start()))
    const [ofAnn, ofBob] = [await reach(ann), await reach(bob)]
    allowed.delete('bob')
    rights.dispatchEvent(new Event('change'))
    expect(await isReset(ofBob.socket)).toBe(true)
    expect(await text(ofAnn.socket.end('still'))).toBe('still')
  })

  it('accepts a limited number of channels', async () => {
    const network = new MemoryNetwork()
    const node = 'server' as NodeId
    await using serving = serveInstances(
      { channels: network.provider(node), clock: new JumpingClock() },
      { services: {}, channelsMax: 1 },
    )
    await serving.start()
    const opener = network.provider('client' as NodeId)
    await opener.open(node, 'endpoint/a')
    await until(() => serving.channelCount === 1)
    const second = await opener.open(node, 'endpoint/b')
    await until(() => second.state === 'closed')
    expect(serving.channelCount).toBe(1)
    await serving.stop()
    expect(serving.channelCount).toBe(0)
    await expect(serving.start()).rejects.toMatchObject({ code: 'ERR_ENDPOINTS_CLOSED' })
  })
})
