/**
 * A LAN in network namespaces: its router, two gateways, two guests, and a client on the public
 * side. This process runs the commands and the lease server, and stands in for the replication of
 * the shared state. No namespace has a route to the network of the machine that runs the test.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { InputOf, KnownOffer, ResultOf } from '@mycelium/component'
import { createCrypto, createSigner, networkIdOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createUptimeClock } from '@mycelium/interface/system'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import { vi } from 'vitest'
import { macOf } from '../../src/core/networked-vm.ts'
import { AddressChanges } from '../../src/component/lan/address-changes.ts'
import type { LAN_COMMANDS } from '../../src/component/lan/commands.ts'
import { lanHandlers } from '../../src/component/lan/handlers.ts'
import { type DatedPlan, StoredPlan } from '../../src/component/lan/store.ts'
import { someVm } from '../some-vm.ts'
import type { GatewayVerbs } from './programs/gateway.ts'
import type { PeerVerbs } from './programs/peer.ts'

type Commands = typeof LAN_COMMANDS

export const GATEWAYS = ['ann', 'bob'] as NodeId[]
export const PATIENCE = { timeout: 90_000, interval: 50 }
const GUESTS = { photos: '10.77.0.10', vault: '10.77.0.11' }

const programOf = (name: string): string =>
  fileURLToPath(new URL(`programs/${name}.ts`, import.meta.url))
/** Starts programs/peer.ts, by default in a new namespace. */
export const peer = (namespace?: string) =>
  new NamespaceProcess<PeerVerbs>({ program: programOf('peer'), namespace })

export function run(place: Pick<NamespaceProcess<never>, 'execute'>, ...lines: string[]) {
  return place.execute(['sh', '-ec', lines.join('\n')])
}

export class Site implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'splice-'))
  readonly lan = peer()
  readonly outside = peer()
  readonly guests = { photos: peer(), vault: peer() }
  readonly gateways = new Map<NodeId, NamespaceProcess<GatewayVerbs>>()
  readonly offers = new Map<string, readonly KnownOffer[]>()
  drained: readonly string[] = []
  vms = Object.entries(GUESTS).map(([name, address]) => {
    const network = { mac: macOf(address), address: `${address}/24`, router: '10.77.0.1' }
    return someVm({ name, network, gateways: GATEWAYS, privatePorts: [2_375] })
  })
  readonly #ends = new AsyncDisposableStack()
  readonly #server = createLeaseServer({}, { folder: join(this.folder, 'leases') })
  #handlers: ReturnType<typeof lanHandlers> | undefined
  #plan: DatedPlan = { plan: { publications: [] }, at: 0 }
  #cables = 0
  /** The gateways that have not answered their last update. */
  readonly #updating = new Set<unknown>()
  /** The plan in the shared state, once the site has started. */
  stored: StoredPlan | undefined

  /** @param spreadMs - the interval at which gateways learn of changes */
  async start(spreadMs = 100): Promise<void> {
    await this.#ends.use(this.#server).start()
    await this.#serveCommands()
    this.#ends.use(setInterval(() => this.#spread(), spreadMs))
    await this.outside.ready
    await run(
      this.lan,
      'ip link add eth0 address 02:00:00:00:00:01 up type bridge',
      'ip addr add 192.168.1.1/24 dev eth0',
      'ip route add 224.0.0.0/4 dev eth0',
      `ip link add wan up type veth peer name eth0 netns ${this.outside.namespace}`,
      'ip addr add 198.51.100.1/24 dev wan',
      // Only ICMP errors tell a guest about this MTU.
      'ip route add 198.51.100.2 dev wan mtu lock 1200',
      'sysctl net.ipv4.ip_forward=1',
    )
    await run(
      this.outside,
      'ip link set eth0 up',
      'ip addr add 198.51.100.2/24 dev eth0',
      'ip route add default via 198.51.100.1',
    )
  }

  async command<Name extends keyof Commands>(
    name: Name,
    input: InputOf<Commands[Name]>,
  ): Promise<ResultOf<Commands[Name]>> {
    return (await this.#handlers?.[name](input as never, {} as never)) as ResultOf<Commands[Name]>
  }

  async startGateway(self: NodeId, { isRelay = false, isPatient = false } = {}): Promise<void> {
    const gateway = new NamespaceProcess<GatewayVerbs>({ program: programOf('gateway') })
    this.#ends.defer(() => gateway.end('kill'))
    const [index, cable] = [GATEWAYS.indexOf(self), `port${++this.#cables}`]
    await run(
      gateway,
      `ip link add eth0 type veth peer name ${cable} netns ${this.lan.namespace}`,
      `ip link set eth0 address 02:00:00:00:01:0${index} up`,
      `ip addr add 192.168.1.${index + 2}/24 dev eth0`,
      'ip route add default via 192.168.1.1',
    )
    await run(this.lan, `ip link set ${cable} master eth0 up`)
    await vi.waitUntil(async () => (await run(gateway, 'ip link')).includes('state UP'), PATIENCE)
    const paths = { folder: join(this.folder, 'links'), socketPath: this.#server.socketPath }
    const address = `10.77.0.${index + 1}/24`
    await gateway.ask('start', { self, address, ...paths, isRelay, isPatient })
    this.gateways.set(self, gateway)
  }

  async bootGuests(): Promise<void> {
    const booted = (['photos', 'vault'] as const).map(async (name) => {
      await this.guests[name].ask('serve', name, join(this.folder, 'links'), GATEWAYS)
      await run(
        this.guests[name],
        `ip link set eth0 address ${macOf(GUESTS[name])}`,
        `ip addr add ${GUESTS[name]}/24 dev eth0`,
        // Every gateway sees each frame, so the router's MAC address does not matter here.
        'ip neigh add 10.77.0.254 lladdr 02:00:00:00:00:fe dev eth0',
        'ip route add default via 10.77.0.254',
      )
    })
    await Promise.all(booted)
  }

  /** Waits until all gateways follow the plan, reach the guests, and know so many connections. */
  async settle(connections = 0): Promise<void> {
    for (const gateway of this.gateways.values()) {
      await vi.waitUntil(async () => {
        const status = await gateway.ask('status')
        return (
          status.planAt === this.#plan.at && status.reachesAll && status.connections >= connections
        )
      }, PATIENCE)
    }
  }

  async kill(node: NodeId): Promise<void> {
    const gateway = this.gateways.get(node)
    this.gateways.delete(node)
    await gateway?.end('kill')
    this.offers.delete(node)
    for (const other of this.gateways.values()) await other.ask('reportDown', node)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.gateways.clear()
    await this.#ends.disposeAsync()
    await Promise.all(
      [this.lan, this.outside, ...Object.values(this.guests)].map((one) => one.end()),
    )
    rmSync(this.folder, { recursive: true })
  }

  #spread(): void {
    const { vms, drained } = this
    const view = { plan: this.#plan, vms, drained, offers: [...this.offers.values()].flat() }
    for (const [node, gateway] of this.gateways) {
      if (this.#updating.has(gateway)) continue
      this.#updating.add(gateway)
      void gateway.ask('update', view).then((offers) => {
        this.#updating.delete(gateway)
        const known = offers.map((one) => ({ endpoints: [], ...one, node, isReached: true }))
        if (this.gateways.has(node)) this.offers.set(node, known as KnownOffer[])
      })
    }
  }

  async #serveCommands(): Promise<void> {
    const clock = createUptimeClock()
    const group = createMemoryKeyValueStates({ clock })
    this.#ends.defer(() => group.stop())
    const signer = createSigner(new Uint8Array(32).fill(1))
    const network = networkIdOf(createCrypto(), signer.publicKey)
    const deps = { clock, state: group.states[0]!, signer, network, logger: { log: () => {} } }
    const stored = (this.stored = new StoredPlan(deps))
    this.#ends.use(stored.follow((plan) => (this.#plan = plan)))
    const { socketPath } = this.#server
    const leases = this.#ends.use(createLeaseClient({}, { self: 'admin' as NodeId, socketPath }))
    await leases.ready()
    const get = (vm: string) => this.vms.find(({ name }) => name === vm)
    const offersOf = (name: string) =>
      [...this.offers.values()].flat().filter(({ service }) => service === name)
    this.#handlers = lanHandlers({
      ...deps,
      stored,
      leases,
      changes: this.#ends.use(new AddressChanges({ ...deps, leases } as never)),
      stopped: new AbortController().signal,
      publisher: () => undefined,
      askState: (work: () => unknown) => work(),
      directory: { offersOf },
      members: () => [],
      membership: { status: () => ({ network: { name: 'garden' } }) },
      vms: { definitions: { get, find: get, all: this.vms }, own: {}, untilKnown: () => {} },
    } as never)
  }
}
