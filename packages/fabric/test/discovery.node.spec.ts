import type { Logger } from '@mycelium/interface'
import { afterEach, expect, it } from 'vitest'
import { isOwnAddress } from '../src/addresses.ts'
import type { Fabric, FabricInit } from '../src/index.ts'
import { isUp, newFabric, whenever } from './kit/hosts.ts'

const started: Fabric[] = []

afterEach(async () => {
  await Promise.all(started.splice(0).map((fabric) => fabric.stop()))
})

async function start(init: Partial<FabricInit> = {}): Promise<Fabric> {
  const fabric = await newFabric(init)
  started.push(fabric)
  fabric.transport('test').handle(async (_, message) => message)
  await fabric.start()
  return fabric
}

it('two nodes that cannot reach each other connect over a relay', async () => {
  const relay = await start({ relay: true })
  const via = `${relay.addresses[0]}/p2p-circuit`
  // This node listens only through the relay, so it must know the relay.
  const hidden = await start({ listen: [via] })
  const caller = await start({ listen: [] })
  await whenever([relay], () => isUp(relay, hidden.nodeId))
  caller.learn(hidden.nodeId, [via])
  await whenever([caller, hidden], () => isUp(caller, hidden.nodeId) && isUp(hidden, caller.nodeId))
  expect(caller.peers.find(({ peer }) => peer === hidden.nodeId)).toMatchObject({ isRelayed: true })
  const question = new TextEncoder().encode('through the middle')
  const transport = caller.transport('test-2')
  hidden.transport('test-2').handle(async (_, message) => message)
  expect(await transport.request(hidden.nodeId, question)).toEqual(question)
  // This message is larger than a relay's default limit for unknown peers.
  const long = new Uint8Array(transport.messageBytesMax).fill(7)
  expect(await transport.request(hidden.nodeId, long)).toEqual(long)
})

it("does not dial itself at an address that a peer's machine has too", async () => {
  const logger: Logger = { log: () => {} }
  const failure = new Promise<unknown>((resolve) => {
    logger.log = (_, event, fields) => {
      if (event === 'dial failed') resolve(JSON.stringify(fields))
    }
  })
  const fabric = await newFabric({}, undefined, logger)
  started.push(fabric)
  await fabric.start()
  const own = fabric.addresses.map((address) => address.replace(/\/p2p\/.*/, ''))
  fabric.learn((await newFabric()).nodeId, own)
  expect(await failure).toContain('DialDeniedError')
})

it('a relay that this node listens on still leads to other nodes', () => {
  const via = '/ip4/10.0.0.1/tcp/1/p2p/relay/p2p-circuit'
  expect(isOwnAddress(`${via}/p2p/other`, [`${via}/p2p/self`])).toBe(false)
})
