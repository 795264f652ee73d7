/** The components on a test network. Their listeners are real, on free ports of loopback. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { accessComponent } from '@mycelium/access/component'
import { type Component, defineComponent } from '@mycelium/component'
import { createTestNetwork, type TestNode, type TestNodeType } from '@mycelium/component/testing'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { NETWORK_ADDRESS_SERVICE, type NetworkAddressContext } from '@mycelium/lan'
import { onTestFinished } from 'vitest'
import * as z from 'zod'
import { pageComponents } from '../../src/component/index.ts'

const COMMAND = {
  summary: '',
  authority: 'read',
  where: 'daemon',
  input: z.object({}),
  output: z.unknown(),
} as const

/** A component whose streamed command repeats what it gets, until it gets an empty message. */
function createEcho(signals: AbortSignal[]): Component {
  const access = { role: 'admin', on: 'network' } as const
  return defineComponent({
    name: 'echo',
    commands: { echo: { ...COMMAND, access, isStreamed: true } },
    load: async () => () => ({
      handlers: {
        echo: async (_, { conversation, signal }) => {
          signals.push(signal)
          await conversation.send({ isReady: true })
          for (;;) {
            const message = (await conversation.receive()) as object
            if (Object.keys(message).length === 0) return { isDone: true }
            await conversation.send(message)
          }
        },
      },
    }),
  })
}

/**
 * Stands in for the network's address on the LAN. A port of loopback leads to the first node that
 * serves it.
 */
async function createSharedAddress() {
  const candidates = new Map<NodeId, (socket: Socket, client: string) => void>()
  const server = createServer((socket) => [...candidates.values()][0]?.(socket, '192.168.1.50'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const shared = { port: (server.address() as AddressInfo).port, isReleased: false }
  const serviceOf = (node: NodeId): NetworkAddressContext['networkAddress'] => ({
    serve: ({ accept }) => {
      candidates.set(node, accept)
      return { [Symbol.asyncDispose]: async () => void candidates.delete(node) }
    },
    current: () => {
      const [holder] = candidates.keys()
      return { address: '192.168.1.9', name: 'test.local', ...(holder && { holder }) }
    },
    release: async () => void (shared.isReleased = true),
  })
  const component = defineComponent({
    name: NETWORK_ADDRESS_SERVICE.name,
    commands: { 'house.list': COMMAND },
    load: async () => (context) => ({
      handlers: { 'house.list': () => ({ range: '192.168.1.0/28' }) },
      provides: { networkAddress: serviceOf(context.membership.node) },
    }),
  })
  return { shared, component }
}

export async function openNetwork(nodes: readonly TestNodeType[], pagePort = 0) {
  // Clients check the certificates by the real time.
  const clock = createVirtualClock({ startUnixMs: Date.now() })
  const time = new VirtualTime(clock)
  const { shared, component } = await createSharedAddress()
  /** The signal of each run of `echo`. */
  const echoes: AbortSignal[] = []
  const components = [accessComponent, component, createEcho(echoes), ...pageComponents]
  const settings = { accessPort: 0, pagePort }
  const network = await createTestNetwork({ clock }, { components, nodes, settings })
  onTestFinished(() => time.during(Promise.resolve(network[Symbol.asyncDispose]())))
  const [one, two, three] = network.nodes as [TestNode, TestNode, TestNode]
  const say = async (node: TestNode, line: string): Promise<string> =>
    (await time.during(node.run(...line.split(' ')))).stdout
  return { clock, time, network, one, two, three, shared, echoes, say }
}
