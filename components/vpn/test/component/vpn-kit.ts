/** The component on a test network, with stand-ins for the gateways and for the VPN's address. */
import { accessComponent } from '@mycelium/access/component'
import {
  acquireLock,
  type Component,
  defineComponent,
  type NodeContext,
  ReconcileLoop,
  STATE_SERVICE,
  type StateService,
} from '@mycelium/component'
import { createTestNetwork, type TestNode, type TestNodeType } from '@mycelium/component/testing'
import type { TunnelInit, TunnelTarget, VirtualIpInit } from '@mycelium/gateway'
import type { Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { NETWORK_ADDRESS_SERVICE } from '@mycelium/lan'
import { NETWORKS_SERVICE } from '@mycelium/names/component'
import { VMS_SERVICE } from '@mycelium/vms'
import * as z from 'zod'
import type { Context } from '../../src/component/context.ts'
import { vpnComponent } from '../../src/component/index.ts'

export const VPN_ADDRESS = '192.0.2.10'
export const VPN_MAC = '02:00:00:00:00:10'
const POLL_INTERVAL_MS = 100
const LEASE_TTL_MS = 2_000

type AddressUser = Parameters<Context['createVpnAddress']>[0]

const GUESTS = [
  { name: 'photos', namespace: 'default', address: '10.77.0.2' },
  { name: 'till', namespace: 'shop', address: '10.77.0.3' },
].map(({ address, ...definition }) => ({ definition, address, names: [], ports: [] }))

/** What the stand-ins of all nodes share. */
class Site {
  /** The range of addresses on the LAN. */
  range: string | undefined = 'dhcp'
  /** The nodes that are gateways. A full node among them runs WireGuard, which needs root. */
  readonly gateways = new Set<string>()
  /** The open tunnel of each gateway. */
  readonly tunnels = new Map<string, { init: TunnelInit; targets: readonly TunnelTarget[] }>()
  /** The interface on which the VPN's address is held. */
  link: VirtualIpInit['link'] | undefined
  holder: string | undefined
  releaseCount = 0
}

function createGateway(site: Site, node: string): object {
  const open = (init: TunnelInit) => {
    site.tunnels.set(node, { init, targets: [] })
    return {
      allow: (targets: readonly TunnelTarget[]) => site.tunnels.set(node, { init, targets }),
      send: () => {},
      prompt: () => {},
      close: () => site.tunnels.delete(node),
    }
  }
  return { tunnel: { open }, guests: GUESTS, names: { resolve: () => undefined } }
}

function createVms(site: Site): Component {
  const list = { summary: 'Show the LAN', authority: 'read', where: 'daemon' } as const
  const range = z.object({ range: z.string().optional() })
  return defineComponent({
    name: VMS_SERVICE.name,
    starts: 'always',
    commands: { 'house.list': { ...list, input: z.object({}), output: range } },
    load:
      async () =>
      ({ membership: { node } }) => {
        const gateway = createGateway(site, node)
        const own = {
          get gateway() {
            return site.gateways.has(node) ? gateway : undefined
          },
        }
        return {
          handlers: { 'house.list': () => ({ range: site.range }) },
          provides: { vms: { own, areKnown: false } },
          offers: () => [{ service: 'mycelium-gateway', endpoints: ['/ip4/10.77.0.1/ipcidr/24'] }],
        }
      },
  })
}

/** Holds the address under a lock, while the VPN says that this node can serve it. */
function createAddress(site: Site, context: NodeContext & StateService, user: AddressUser): object {
  const [stopped, { node }] = [new AbortController(), context.membership]
  const mayHold = (): boolean => user.isServing() && user.whyNot?.() === undefined
  const hold = async (): Promise<void> => {
    if (!mayHold() || !site.link) return
    await using lock = await acquireLock(context, 'vpn', {
      ttlMs: LEASE_TTL_MS,
      signal: stopped.signal,
    })
    const lease = { validUntil: Infinity, lost: lock.signal }
    const init = { link: site.link, address: VPN_ADDRESS, mac: VPN_MAC, lease, wasHeld: true }
    const address = user.open(init)
    site.holder = node
    while (mayHold() && !lock.signal.aborted && !address.isClosed)
      await pause(POLL_INTERVAL_MS, lock.signal, context.clock)
    address.close()
    if (site.holder === node) site.holder = undefined
  }
  const init = { name: 'address', intervalMs: POLL_INTERVAL_MS, signal: stopped.signal }
  return {
    start: () => void new ReconcileLoop(context, init).run(hold),
    get status() {
      const { holder } = site
      return { address: VPN_ADDRESS, holder, lack: holder ? undefined : 'no full node can hold it' }
    },
    offers: [],
    wake: () => {},
    allowAllocation: () => {},
    release: async () => void site.releaseCount++,
    [Symbol.asyncDispose]: async () => stopped.abort(),
  }
}

export async function createVpnNetwork(clock: Clock, nodes: readonly TestNodeType[]) {
  const site = new Site()
  const components = [
    accessComponent,
    createVms(site),
    defineComponent({ name: NETWORKS_SERVICE.name, load: async () => () => ({ handlers: {} }) }),
    defineComponent({
      name: NETWORK_ADDRESS_SERVICE.name,
      needs: [STATE_SERVICE],
      load: async () => (context: NodeContext & StateService) => ({
        handlers: {},
        provides: { createVpnAddress: (user: AddressUser) => createAddress(site, context, user) },
      }),
    }),
    vpnComponent,
  ]
  /** The context of the VPN on each node. Only that may send its messages. */
  const contexts = new Map<string, NodeContext>()
  const extendContext = (context: NodeContext): object => {
    if (context.folder.endsWith('/vpn')) contexts.set(context.membership.node, context)
    return {}
  }
  const init = { components, nodes, settings: { accessPort: 0 }, extendContext }
  const network = await createTestNetwork({ clock }, init)
  const [one, two] = network.nodes as [TestNode, TestNode]
  return { site, network, one, two, contexts }
}
