/** A process in a network namespace: it listens, probes, or runs a part of the product. */
import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Cluster, PodNetwork, PodNetworkInit } from '@mycelium/cni'
import type { GatewaysVmPort, LanDevice, Vlan } from '@mycelium/gateway'
import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import type { LanPlan } from '../../../src/core/plan.ts'
import type { NetworkedVm } from '../../../src/core/networked-vm.ts'
import type { ServiceGateway } from '../../../src/component/gateway/service-gateway.ts'
import type { Uplink } from '../../../src/component/edge/uplink.ts'
import type { Cards } from '../plug-in.ts'

/** One attempt to reach a target. */
export interface Probe {
  /**
   * `link` reaches a private port of the VM `host` through the links to its gateway.
   * `fetch` connects by TCP as the fetch of `deploy --git` does.
   */
  readonly protocol: 'tcp' | 'udp' | 'link' | 'fetch'
  readonly host: string
  readonly port: number
  readonly fromPort?: number
  readonly fromAddress?: string
  /** What a TCP probe sends before its token, on a line of its own. */
  readonly hello?: Uint8Array
  /** The payload, which the target reports when it arrives. */
  readonly token: string
}

const ignore = (): void => {}
const logger = { log: ignore }
const hear = (bytes: Buffer): void =>
  void process.send?.({ event: bytes.toString().split('\n').at(-1) })
const closers: (() => void)[] = []
let self: NodeId
let channels: BulkChannelProvider
let ownGateway: ServiceGateway
let uplink: Uplink | undefined
let vmPort: GatewaysVmPort
let lanCard: LanDevice
let network: PodNetwork | undefined
let connectPrivately: ((vm: string, port: number) => Promise<Duplex>) | undefined

/** Returns a part of an endless response, whose period is no multiple of a segment's size. */
const responseAt = (offset: number, bytes: number): Buffer =>
  Buffer.alloc(bytes).map((_, at) => (offset + at) % 251) as Buffer

function send({ protocol, host, port, fromPort, fromAddress, hello, token }: Probe): void {
  const write = (socket: Socket): void => {
    socket
      .on('error', ignore)
      .end(hello ? Buffer.concat([hello, Buffer.from(`\n${token}`)]) : token)
    closers.push(() => socket.destroy())
  }
  if (protocol === 'tcp') {
    write(connect({ host, port, localAddress: fromAddress, localPort: fromPort }))
  } else if (protocol === 'fetch') {
    const ended = new AbortController()
    closers.push(() => ended.abort())
    import('@mycelium/gateway')
      .then(({ connectAsGuest }) => connectAsGuest({ ip: host, port }, ended))
      .then(write, ignore)
  } else if (protocol === 'udp') {
    const socket = createSocket({ type: 'udp4', reuseAddr: true }).on('error', ignore)
    socket.bind(fromPort ?? 0, fromAddress, () =>
      socket.send(token, port, host, () => socket.close()),
    )
  } else {
    connectPrivately?.(host, port).then((stream) => stream.end(token), ignore)
  }
}

/** Opens the private ports. The node claims to be a full node, so that only the gateway decides. */
async function openPrivatePorts(vms: readonly NetworkedVm[], gateway?: object): Promise<void> {
  const { PrivatePorts } = await import('../../../src/component/gateway/private-ports.ts')
  const ports = new PrivatePorts({
    self,
    channels,
    logger,
    find: async (name) => vms.find((vm) => vm.name === name),
    gateway: () => gateway as never,
    ...peerDepsOf([self, 'bob']),
    reached: () => ['gateway' as NodeId],
  })
  void ports.serve()
  connectPrivately = (vm, port) => ports.connect(vm, port)
}

const verbs = {
  /** Listens on TCP over IPv4 and IPv6, and on UDP. */
  async listen(ports: readonly number[]) {
    const accept = (socket: Socket): void => void socket.on('error', ignore).on('data', hear)
    for (const port of ports) {
      await once(createServer(accept).listen(port), 'listening')
      await once(createSocket('udp4', hear).bind(port), 'listening')
    }
  },
  probe: async (probes: readonly Probe[]) => probes.forEach(send),
  endProbes: async () => closers.splice(0).forEach((close) => close()),
  /** Responds to a request, or to the end of one. Resolves to its port. */
  async respond({ bytes, after }: { readonly bytes: number; readonly after: 'data' | 'end' }) {
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.on('error', ignore).once(after, () => socket.end(responseAt(0, bytes)))
      socket.resume()
    })
    await once(server.listen(0), 'listening')
    return (server.address() as AddressInfo).port
  },
  /** Sends a request, closes its half of the connection, and reads up to the first wrong byte. */
  async download(
    host: string,
    port: number,
  ): Promise<{ bytes: number; isIntact: boolean; error?: string | undefined }> {
    let bytes = 0
    try {
      for await (const piece of connect(port, host).end('request') as AsyncIterable<Buffer>) {
        if (!piece.equals(responseAt(bytes, piece.length))) return { bytes, isIntact: false }
        bytes += piece.length
      }
      return { bytes, isIntact: true }
    } catch (error) {
      return { bytes, isIntact: true, error: (error as NodeJS.ErrnoException).code }
    }
  },
  async resolve(name: string, server: string) {
    const resolver = new Resolver({ timeout: 1_000, tries: 1 })
    resolver.setServers([server])
    return await resolver.resolve4(name)
  },

  async join(name: string, folder: string) {
    const { createUnixChannels } = await import('@mycelium/rhizomorph')
    const unix = createUnixChannels({}, { local: (self = name as NodeId), folder })
    await unix.start()
    channels = unix
  },
  usePrivatePorts: (vms: readonly NetworkedVm[]) => openPrivatePorts(vms),

  /** Makes the interface `eth0` the network card of a VM. */
  async plugIn(vm: string, cards: Cards = {}) {
    const { plugIn } = await import('../plug-in.ts')
    vmPort = await plugIn(channels, vm, cards)
  },
  stepPort: async (step: 'hold' | 'capture' | 'open') => void vmPort[step](),
  heldFrames: async (vm: string) => ownGateway.stats(vm)?.heldFrames ?? 0,

  /** Holds a VM's card on the LAN of `eth0`, under a lease that never ends. */
  async holdCard(
    { name: vm, lanMac: mac = '', privatePorts: closedPorts = [] }: NetworkedVm,
    { epoch, reserved }: { readonly epoch: bigint; readonly reserved: readonly string[] },
  ) {
    const { linksTo } = await import('../../../src/component/lan/link.ts')
    const link = linksTo('dhcp').find(({ name }) => name === 'eth0')
    if (link === undefined) throw new Error('eth0 has no carrier')
    const lease = { validUntil: Infinity, lost: new AbortController().signal }
    const lasts = { epoch, reachesGuest: () => true }
    const { lanDevices } = ownGateway
    lanDevices.reserve(reserved)
    lanCard = lanDevices.open({ vm, mac, closedPorts, link, lease, lasts, changed: ignore })
  },
  async cardStatus() {
    const { address, refused, isClosed } = lanCard
    return { address, refused, isClosed }
  },

  /** Runs the gateway as a daemon does, but holds the published addresses without a lease. */
  async serveVms(vms: readonly NetworkedVm[], plan: LanPlan) {
    const { withClock } = await import('@mycelium/interface/system')
    const { ServiceGateway } = await import('../../../src/component/gateway/service-gateway.ts')
    const { Publisher } = await import('../../../src/component/lan/publisher.ts')
    const { linksTo } = await import('../../../src/component/lan/link.ts')
    const { parseIpv4 } = await import('@mycelium/interface/ipv4')
    const deps = { ...withClock({}), channels, logger }
    const gateway = new ServiceGateway(deps, { self, address: '10.77.0.1/24' })
    await gateway.start()
    ownGateway = gateway
    gateway.serve(vms, [])
    setInterval(() => gateway.serve(vms, []), 250)
    const definitions = new Map(vms.map((vm) => [vm.name, vm]))
    const membership = { node: self, status: () => ({ network: { name: 'garden' } }) }
    const node = { ...deps, membership, leases: { watch: () => [] }, vms: { definitions, own: {} } }
    const entrance = new Publisher(node as never, gateway)
    entrance.want({ plan, at: 1 })
    const lease = { validUntil: Infinity, lost: new AbortController().signal }
    for (const [index, { address = '' }] of plan.publications.entries()) {
      const first = parseIpv4(address) ?? 0
      for (const link of linksTo({ first, last: first }))
        gateway.virtualIps.open({ link, address, mac: `02:00:00:00:00:0${index}`, lease })
    }
    await openPrivatePorts(vms, gateway)
  },

  /** Opens the tunnel, with a TAP interface for each device. All have a role on every VM. */
  async openTunnel(devices: Readonly<Record<string, string>>, mac: readonly number[]) {
    const { framesIn, openTap } = await import('@mycelium/gateway')
    const cards = Object.keys(devices).map((name) => openTap({ name }))
    const deliver = (frames: Uint8Array): void => {
      for (const frame of framesIn(frames)) frame.set(mac)
      for (const card of cards) card.send(frames)
    }
    const tunnel = ownGateway.tunnel.open({
      subnet: '10.76.0.0/24',
      nameServer: '10.76.0.1',
      deliver,
    })
    for (const card of cards) card.receive((frames) => tunnel.send(frames), ignore)
    const clients = Object.values(devices)
    setInterval(() => tunnel.allow(ownGateway.guests.map((one) => ({ ...one, clients }))), 250)
  },

  runEdge: async (address: string) => await (await import('../../edge-kit.ts')).runEdge(address),
  /** Runs an edge in a stranger's hands, which tunnels all that its machine routes. */
  async runTakenEdge(mac: readonly number[], address: string) {
    await (await import('../taken-edge.ts')).runTakenEdge(mac, address)
  },
  /** Connects the gateway to an edge, in place of an earlier one. */
  async useEdge(host: string) {
    const { connectToEdge } = await import('../../edge-kit.ts')
    await uplink?.[Symbol.asyncDispose]()
    uplink = connectToEdge(ownGateway, 1, host)
  },

  /** Lets the gateway answer every name with one address. */
  answerNames: async (address: string) => void ownGateway.names.add(() => [address]),

  /** Runs the check of `doctor` with this `PATH`, which then stays. */
  async checkGuestPath(path: string) {
    const { checkGuestPath } = await import('../../../src/component/gateway/guest-path.ts')
    process.env['PATH'] = path
    return await checkGuestPath()
  },
  /** Ends each passt. The VMs are served again within a moment. */
  restartPasst: async () => ownGateway.serve([], []),
  faults: async () => ownGateway.faults,
  /** Returns the faults that the gateway has while another node offers the same address. */
  async faultsBeside(twin: NodeId) {
    ownGateway.serve([], [{ ...ownGateway.asOffered, node: twin }])
    return ownGateway.faults
  },

  setVlans: async (vlans: readonly Vlan[]) => ownGateway.vlans.set(vlans),

  async startPods(init: Omit<PodNetworkInit, 'self'>, closedPorts: readonly number[]) {
    const { createPodNetwork } = await import('@mycelium/cni')
    network = createPodNetwork({ channels }, { ...init, self })
    await network.start()
    await network.closePorts(closedPorts)
  },
  async updatePods(cluster: Cluster) {
    await network?.update(cluster)
    return network?.status().trouble
  },
  /** Removes the pod network, even if another process set it up. */
  async removePods(init: Omit<PodNetworkInit, 'self'>) {
    const { createPodNetwork } = await import('@mycelium/cni')
    await (network ?? createPodNetwork({ channels }, { ...init, self })).remove()
  },
}

export type Verbs = typeof verbs

serveProcedures(verbs)
