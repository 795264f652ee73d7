import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import type { NodeId } from '@mycelium/interface'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it, onTestFinished } from 'vitest'
import { PrivatePorts } from '../../../src/component/gateway/private-ports.ts'
import { someVm } from '../../some-vm.ts'

/** Sets up a node that is not a gateway, an unreachable gateway, and one that leads to `guest`. */
async function nodeBefore(guest: (socket: Socket) => void, name = 'full') {
  const server = createServer({ allowHalfOpen: true }, guest).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port, address: host } = server.address() as AddressInfo
  const network = new MemoryNetwork()
  const gateways = ['gone', 'gateway'] as NodeId[]
  const gateway = { serves: () => true, dial: () => connect({ host, port, allowHalfOpen: true }) }
  const start = (self: NodeId): PrivatePorts => {
    const ports = new PrivatePorts({
      self,
      channels: network.provider(self),
      logger: { log: () => {} },
      find: () => Promise.resolve(someVm({ gateways, privatePorts: [7] })),
      gateway: () => (self === 'gateway' ? gateway : undefined),
      ...peerDepsOf([self, 'full']),
      reached: () => gateways,
    })
    onTestFinished(() => ports[Symbol.dispose]())
    void ports.serve()
    return ports
  }
  return { server, gateway: start('gateway' as NodeId), node: start(name as NodeId) }
}

it.each(['node', 'gateway'] as const)('a %s gets the response after a half-close', async (who) => {
  const world = await nodeBefore((socket) => {
    const all: Buffer[] = []
    socket
      .on('data', (bytes: Buffer) => all.push(bytes))
      .on('end', () => socket.end(Buffer.concat(all)))
  })
  const sent = randomBytes(3_000_000)
  const stream = await world[who].connect('db', 7)
  expect((await buffer(stream.end(sent))).equals(sent)).toBe(true)
})

it('vm.connect reaches other ports, but no private one and no other namespace', async () => {
  const { node } = await nodeBefore((socket) => socket.pipe(socket))
  const [input, output] = [[Buffer.from('ping')], [] as object[]]
  const conversation = {
    send: async (message: object) => void output.push(message),
    receive: async () => input.shift() ?? { type: 'end' },
  }
  const relay = (port: number, namespace = 'default') => {
    const actor = { name: 'ann', keyHash: '', namespace }
    const { signal } = new AbortController()
    return node.relay({ name: 'db', port }, { conversation, signal, actor })
  }
  await expect(relay(7)).rejects.toThrow('7 is a private port')
  await expect(relay(22, 'shop')).rejects.toThrow('not in the namespace shop')
  await relay(22)
  expect(output).toEqual([{ type: 'connected' }, Buffer.from('ping')])
})

it('a stream fails on a connection reset, and when the gateway closes', async () => {
  const { node, gateway } = await nodeBefore((one) => one.on('data', () => one.resetAndDestroy()))
  await expect(buffer((await node.connect('db', 7)).end('x'))).rejects.toThrow()
  const stream = await node.connect('db', 7)
  gateway[Symbol.dispose]()
  await expect(buffer(stream)).rejects.toThrow()
})

it('unlisted ports, closed ports and light nodes are refused', async () => {
  const { node, gateway, server } = await nodeBefore(() => {}, 'light')
  await expect(node.connect('db', 7)).rejects.toThrow('aborted by gateway')
  await expect(node.connect('db', 8)).rejects.toThrow('8 is no private port')
  server.close()
  await expect(gateway.connect('db', 7)).rejects.toThrow('ECONNREFUSED')
})
