/** Plays a machine, a pod or the outside in its own network namespace, on the test's commands. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createHash, randomBytes } from 'node:crypto'
import { connect, createServer } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import type { CniOfNode } from '../../src/component/index.ts'
import type { Cluster, PodNetwork, PodNetworkInit } from '../../src/index.ts'

let network: PodNetwork
let channels: BulkChannelProvider
let cut: readonly NodeId[] = []
let faults: () => unknown
const senders: string[] = []
const opened: BulkChannel[] = []

function endCut(): void {
  for (const one of opened) if (cut.includes(one.remote)) one.abort(new Error('there is no way'))
}

async function componentOf({ self, folder }: PodNetworkInit, links: string) {
  const { withClock } = await import('@mycelium/interface/system')
  const { createUnixChannels } = await import('@mycelium/rhizomorph')
  const { createCni } = await import('../../src/component/running.ts')
  const unix = createUnixChannels({}, { local: self, folder: links })
  await unix.start()
  const context = { ...withClock({}), channels: unix, folder, fabric: { nodeId: self } }
  const component = createCni(context as never)
  faults = () => component.findings?.({ isPoll: true })
  return (component.provides as CniOfNode).cni
}

const verbs = {
  async openInNode(init: PodNetworkInit, links: string) {
    network = await (await componentOf(init, links)).open(init)
    await network.closePorts([6443, 10250])
  },
  removeInNode: async (init: PodNetworkInit, links: string) =>
    (await componentOf(init, links)).remove(init),
  faults: async () => faults(),

  async start(init: PodNetworkInit, links: string) {
    const { createUnixChannels } = await import('@mycelium/rhizomorph')
    const { createPodNetwork } = await import('../../src/index.ts')
    const unix = createUnixChannels({}, { local: init.self, folder: links })
    await unix.start()
    const open = unix.open.bind(unix)
    unix.open = async (node, ...rest) => {
      if (cut.includes(node)) throw new Error('there is no way')
      const channel = await open(node, ...rest)
      opened.push(channel)
      endCut()
      return channel
    }
    channels = unix
    network = createPodNetwork({ channels }, init)
    await network.closePorts([6443])
    await network.start()
  },
  update: (cluster: Cluster) => network.update(cluster),
  setMachines: (machines: Cluster['machines']) => network.setMachines(machines),
  /** Blocks the channels to these nodes, as if a NAT were in the way. */
  async cut(nodes: readonly NodeId[]) {
    cut = nodes
    endCut()
  },
  status: async () => network.status(),
  remove: () => network.remove(),

  /** Replies to each client with its address and the hash of what it has sent. */
  async listen(port: number, host = '0.0.0.0') {
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      const hash = createHash('sha256')
      socket.on('error', () => {}).on('data', (part: Buffer) => hash.update(part))
      socket.on('end', () => socket.end(`${socket.remoteAddress} ${hash.digest('hex')}`))
    })
    await once(server.listen(port, host), 'listening')
  },

  /** Connects, and returns the source address that the other end saw, or `nobody`. */
  async call(host: string, port: number, how: { ms?: number; bytes?: number; from?: string } = {}) {
    const sent = randomBytes(how.bytes ?? 1)
    const signal = AbortSignal.timeout(how.ms ?? 30_000)
    const socket = connect({ host, port, signal, ...(how.from && { localAddress: how.from }) })
    const [seen, hash] = (await text(socket.end(sent)).catch(() => '')).split(' ')
    return hash === createHash('sha256').update(sent).digest('hex') ? seen : 'nobody'
  },

  async listenUdp(port: number) {
    const socket = createSocket('udp4', (_, from) => senders.push(`${from.address}:${from.port}`))
    await once(socket.bind(port), 'listening')
  },
  /** Returns the senders of the datagrams received since the last call. */
  takeSenders: async () => senders.splice(0),
  /** Sends datagrams without end, all from one port. */
  async stream(host: string, port: number, fromPort: number) {
    const socket = createSocket('udp4').bind(fromPort)
    setInterval(() => socket.send('x', port, host, () => {}), 5)
  },

  /** Sends messages as a machine would. Resolves when the other end has ended the channel. */
  async tell(node: NodeId, messages: readonly Uint8Array[]) {
    const channel = await channels.open(node, 'pods/1')
    for (const message of messages) await channel.send(message).catch(() => {})
    await buffer(channel.source).catch(() => {})
  },
}

export type Verbs = typeof verbs

serveProcedures(verbs)
