/** Fixed keys for an edge and its gateways, and the two sides as a daemon and `up` run them. */
import { createSigner, nodeIdOf } from '@mycelium/identity'
import type { Clock, NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import type { ServiceGateway } from '../src/component/gateway/service-gateway.ts'
import { EdgeServer } from '../src/component/edge/server.ts'
import { SETTLE_MS } from '../src/component/edge/roster-reporter.ts'
import { Uplink } from '../src/component/edge/uplink.ts'
import { RELAY_PORTS } from '../src/component/edge/wire.ts'

const [clock, logger] = [createSystemClock(), { log: () => {} }]
const FULL_NODE = 3
/** The edge has the key 0, and knows the keys 1 and 2, and that of the full node. */
export const seedOf = (key: number): Buffer => Buffer.alloc(32, key)
export const idOf = (key: number): NodeId => nodeIdOf(createSigner(seedOf(key)).publicKey)

export async function runEdge(address: string): Promise<void> {
  const roster = { fullNodes: [idOf(FULL_NODE)], members: [idOf(1), idOf(2)], revoked: [] }
  const identity = { version: 1, seed: seedOf(0).toString('hex'), address, roster } as const
  await new EdgeServer({ clock, logger, save: async () => {} }, identity).start()
}

type View = Record<'fullNodes' | 'members' | 'gateways', readonly NodeId[]>

/** What a node knows of its network. A test changes `view`, and emits the membership's events. */
export function fakeNetwork(node: NodeId, given: Partial<View> = {}) {
  const view: View = { fullNodes: [], members: [], gateways: [], ...given }
  const status = () => ({
    network: { isAuthority: view.fullNodes.includes(node), authorities: view.fullNodes },
    members: view.members.map((one) => ({ node: one })),
  })
  const membership = Object.assign(new EventTarget(), { node, status })
  const directory = { offersOf: () => view.gateways.map((one) => ({ node: one })) }
  const emit = (type: string, detail: object): void =>
    void membership.dispatchEvent(new CustomEvent(type, { detail }))
  return { view, emit, deps: { membership: membership as never, directory: directory as never } }
}

export function connectToEdge(gateway: ServiceGateway, key: number, host: string): Uplink {
  const deps = { clock, logger, seed: seedOf(key), ...fakeNetwork(idOf(key)).deps }
  const uplink = new Uplink(deps, { node: idOf(0), host, port: RELAY_PORTS.links })
  uplink.serve(gateway.edge)
  return uplink
}

/** Connects the full node, which knows the members and gateways with these keys and no others. */
export function connectFullNode(host: string, members: number[], gateways: number[]): Uplink {
  const self = idOf(FULL_NODE)
  const view = { fullNodes: [self], members: members.map(idOf), gateways: gateways.map(idOf) }
  // The first reading is that of its start, which lies back far enough for it to send its list.
  const readings = [clock.now() - SETTLE_MS]
  const started: Clock = {
    now: () => readings.pop() ?? clock.now(),
    unixMs: () => clock.unixMs(),
    schedule: (at, run) => clock.schedule(at, run),
  }
  const deps = { clock: started, logger, seed: seedOf(FULL_NODE), ...fakeNetwork(self, view).deps }
  return new Uplink(deps, { node: idOf(0), host, port: RELAY_PORTS.links })
}
