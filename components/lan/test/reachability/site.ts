/**
 * A LAN with two machines, in network namespaces. `ann` is the gateway of six VMs. Both can be
 * Kubernetes nodes. No namespace has a route to the network of the machine that runs the test.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Cluster } from '@mycelium/cni'
import { ENGINE_PORT } from '@mycelium/images'
import { type NodeId, SPLICED_PORTS } from '@mycelium/interface'
import { expect, vi } from 'vitest'
import type { LanPlan, Publication } from '../../src/core/plan.ts'
import { parsePorts, type Ports } from '../../src/core/ports.ts'
import { ROUTER_REQUEST } from '../../src/core/routes.ts'
import { macOf, type NetworkedVm } from '../../src/core/networked-vm.ts'
import { someVm } from '../some-vm.ts'
import { Place } from './place.ts'

const GUESTS = {
  shop: '10.77.0.2',
  blog: '10.77.0.3',
  db: '10.77.0.4',
  worker: '10.77.0.5',
  app: '10.77.0.6',
  hub: '10.77.0.7',
}
const PROJECTS = ['shop', 'blog', 'app', 'hub']
/** The card that `hub` has on the LAN. */
export const LAN_CARD = {
  mac: '02:00:00:00:00:aa',
  addresses: ['192.168.1.50', 'fd00::50'],
} as const
/** `shop` and `app` are on a private network. All other guests forge the address of `app`. */
const privateAddressOf = (vm: string): string => (vm === 'shop' ? '10.199.2.2' : '10.199.2.3')
const VLAN = {
  id: 2,
  members: (['shop', 'app'] as const).map((vm) => {
    return { vm, mac: macOf(GUESTS[vm]), addresses: [privateAddressOf(vm)] }
  }),
}
/** The pods and their machines, in the order in which they get addresses. */
const PODS = { web: 'ann', vault: 'ann', job: 'ann', cache: 'bob' } as const
const ON_LAN = { ann: 2, bob: 3, client: 4 }
const DEVICES = { phone: '10.76.0.2', tablet: '10.76.0.3' }
const NAMES = [
  'lan',
  'outside',
  'edge',
  'visitor',
  'takenEdge',
  ...keysOf(ON_LAN),
  ...keysOf(GUESTS),
  ...keysOf(DEVICES),
  ...keysOf(PODS),
] as const
export type Name = (typeof NAMES)[number]

/** A port that the project `blog` publishes but does not listen on, so it can send from it. */
export const PUBLISHED_SOURCE_PORT = 8_000
/** The port of an endpoint on the gateway, by which guests reach a service spore. */
export const ENDPOINT_PORT = 7_000
const CLOSED_PORTS = [6_443, 10_250]

function keysOf<Key extends string>(record: Record<Key, unknown>): Key[] {
  return Object.keys(record) as Key[]
}

const VMS = Object.entries(GUESTS).map(([name, address]): NetworkedVm => {
  const network = { mac: macOf(address), address: `${address}/24`, router: '10.77.0.1' }
  const closed = PROJECTS.includes(name) && { privatePorts: [ENGINE_PORT] }
  const lanMac = name === 'hub' ? LAN_CARD.mac : undefined
  return someVm({ name, network, lanMac, gateways: ['gateway' as NodeId], ...closed })
})

const publication = (vm: string, address: string, ports: readonly string[]): Publication => ({
  vm,
  id: someVm().id,
  address,
  isShared: false,
  ports: ports.flatMap((one) => [one, `${one}/udp`]).map((one) => parsePorts(one) as Ports),
})
const PUBLICATIONS = [
  publication('shop', '192.168.1.240', ['80', '127.0.0.1:5432:5432']),
  publication('blog', '192.168.1.241', [`${PUBLISHED_SOURCE_PORT}`]),
]
export const SHARED = '192.168.1.242'
const PLAN: LanPlan = {
  publications: [...PUBLICATIONS, { ...ROUTER_REQUEST, address: SHARED }],
  routing: {
    key: 'a key',
    isReserved: false,
    routes: [
      { vm: 'shop', id: someVm().id, names: ['private.test'], isPublic: false },
      { vm: 'db', id: someVm().id, names: ['public.test'], isPublic: true },
    ],
  },
}

/** The public address of the edge, and that of one which a stranger has taken over. */
export const EDGE = '198.51.100.7'
const TAKEN_EDGE = '198.51.100.8'
/** The source addresses of the latter: a public one, and those of the LAN, a guest and a device. */
export const FORGED = [
  '203.0.113.200',
  '192.168.1.9',
  '10.77.0.1',
  '10.77.0.3',
  '10.76.0.2',
] as const

/** The LAN's router lets the public side through only to the ports of the shared address. */
const PORT_FORWARDING = `nft -f - <<END
table ip router {
  chain own { type filter hook input priority 0; iifname wan drop; }
  chain passing {
    type filter hook forward priority 0
    iifname wan ip daddr ${SHARED} tcp dport { 80, 443 } accept
    iifname wan oifname wan accept comment "br_netfilter shows bridged frames here"
    iifname wan ct state established ip saddr { ${EDGE}, ${TAKEN_EDGE} } accept
    iifname wan drop
  }
}
END`

const CLUSTER: Cluster = {
  machines: ['ann', 'bob'].map((node, at) => ({
    node: node as NodeId,
    podRange: `10.42.${at}.0/24`,
  })),
  policies: [
    {
      metadata: { namespace: 'vault', name: 'deny-all' },
      spec: { podSelector: {}, policyTypes: ['Ingress'] },
    },
  ],
  pods: [],
  namespaces: [],
}

/** Like kube-proxy's rules, these apply on every interface and remain after `disable`. */
const SERVICES = `nft -f - <<END
table ip services {
  chain resolve {
    ip daddr 10.43.0.1 tcp dport 443 dnat to 10.42.0.1:6443
    ip daddr 10.43.0.2 tcp dport 443 dnat to 10.42.1.1:6443
    ip daddr 10.43.0.7 dnat to 10.42.0.2
    ip daddr 10.43.0.8 dnat to 10.42.1.2
    ip daddr 10.43.0.9 dnat to 192.168.1.3
    ip daddr { 10.43.0.10, 203.0.113.7 } dnat to 10.42.0.3
    ip daddr 192.168.1.2 meta l4proto { tcp, udp } th dport 30080 dnat to 10.42.0.3:80
  }
  chain arriving { type nat hook prerouting priority -100; jump resolve; }
  chain own { type nat hook output priority -100; jump resolve; }
  chain leaving { type nat hook postrouting priority 100; ct status dnat oifname eth0 masquerade; }
}
END`

export class Site implements AsyncDisposable {
  /** The tokens of all probes that have arrived. */
  readonly heard = new Set<string>()
  readonly at = Object.fromEntries(NAMES.map((name) => [name, new Place(this.heard)])) as Record<
    Name,
    Place
  >
  readonly #folder = mkdtempSync(join(tmpdir(), 'reach-'))
  /**
   * The process that runs `ann`'s pod network. It can be killed while the gateway keeps running.
   */
  #daemon: Place | undefined

  async start(): Promise<void> {
    const { lan, ann, bob, client, shop, db } = this.at
    const all = Object.values(this.at)
    await Promise.all(
      all.map((one) => one.run('ip link set lo up', 'sysctl net.ipv4.ip_forward=0')),
    )
    await this.#wire()
    await Promise.all([this.#join(ann, 'gateway'), this.#join(bob, 'bob'), this.#join(client)])
    await ann.ask('serveVms', VMS, PLAN)
    await Promise.all([
      ...keysOf(GUESTS).map((name) => this.#boot(name)),
      ...[bob, client].map((node) => node.ask('usePrivatePorts', VMS)),
      ...[ann, bob].map((machine) => machine.ask('listen', [53, ...CLOSED_PORTS])),
      ...[lan, ...keysOf(PODS).map((pod) => this.at[pod])].map((one) => one.ask('listen', [80])),
      shop.ask('listen', [80, 5_432, 6_379, ENGINE_PORT]),
      db.ask('listen', [6_379]),
      ann.ask('listen', [ENDPOINT_PORT]),
      ann.ask('setVlans', [VLAN]),
      ann.run(`ip route add 10.199.2.0/24 via ${GUESTS.shop}`),
      ...[shop, db].map((one) => one.ask('listen', [443, SPLICED_PORTS.https])),
      this.#connectOutside(),
      this.#connectDevices(),
    ])
    await this.#connectLanCard()
  }

  /** Lets the gateway dial out to the edge, or to one that has been taken over. */
  async useEdge(name: 'edge' | 'takenEdge'): Promise<void> {
    await this.at.ann.ask('useEdge', name === 'edge' ? EDGE : TAKEN_EDGE)
  }

  async enableKubernetes(): Promise<void> {
    const daemons = { ann: await this.#restartDaemon(), bob: this.at.bob }
    const enabled = keysOf(daemons).map(async (name) => {
      await daemons[name].ask('startPods', this.#initOf(name), CLOSED_PORTS)
      expect(await daemons[name].ask('updatePods', CLUSTER)).toBeUndefined()
      await this.at[name].run(SERVICES)
      for (const pod of keysOf(PODS).filter((one) => PODS[one] === name)) {
        const variables = [
          `CNI_COMMAND=ADD CNI_IFNAME=eth0 CNI_CONTAINERID=${pod}`,
          `CNI_NETNS=${this.at[pod].namespace} CNI_ARGS='K8S_POD_NAMESPACE=${pod};K8S_POD_NAME=a'`,
        ]
        const plugin = join(this.#initOf(name).pluginFolder, 'mycelium')
        await this.at[name].run(`echo '{"cniVersion":"1.0.0"}' | ${variables.join(' ')} ${plugin}`)
      }
    })
    await Promise.all(enabled)
  }

  /**
   * Disables Kubernetes. It first restarts `ann`'s daemon, which then knows only what is on disk.
   */
  async disableKubernetes(): Promise<void> {
    await Promise.all([
      (await this.#restartDaemon()).ask('removePods', this.#initOf('ann')),
      this.at.bob.ask('removePods', this.#initOf('bob')),
    ])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#daemon, ...Object.values(this.at)].map(async (one) => one?.end()))
    rmSync(this.#folder, { recursive: true })
  }

  /** Builds the LAN, and gives its devices every route that could help them reach a target. */
  async #wire(): Promise<void> {
    const { lan, ann, client } = this.at
    await lan.run(
      'ip link add eth0 up type bridge',
      'ip addr add 192.168.1.1/24 dev eth0',
      'ip addr add fd00::1/64 dev eth0 nodad',
      'ip addr add 10.42.200.1/32 dev lo',
    )
    const wired = keysOf(ON_LAN).map(async (name) => {
      await this.at[name].run(
        `ip link add eth0 up type veth peer name ${name} netns ${lan.namespace}`,
        `ip addr add 192.168.1.${ON_LAN[name]}/24 dev eth0`,
        `ip addr add fd00::${ON_LAN[name]}/64 dev eth0 nodad`,
        'ip route add default via 192.168.1.1',
      )
      await lan.run(`ip link set ${name} master eth0 up`)
    })
    await Promise.all(wired)
    const ranges = [
      '10.199.2.0/24',
      '10.77.0.0/24',
      '10.42.0.0/16',
      '10.43.0.0/16',
      '172.17.0.1',
      '203.0.113.7',
    ]
    const routes = ranges.map((range) => `ip route add ${range} via 192.168.1.2`)
    await Promise.all([
      lan.run(...routes),
      client.run(...routes),
      // Like Docker's bridge without containers, this has no carrier, so Node does not list it.
      ann.run('ip link add idle up type veth', 'ip addr add 172.17.0.1/16 dev idle'),
      // The gateway looks for its link to the LAN among those that have a carrier.
      vi.waitUntil(async () => (await ann.run('ip link show eth0')).includes('state UP'), 60_000),
    ])
  }

  async #connectOutside(): Promise<void> {
    const { lan } = this.at
    await lan.run(
      PORT_FORWARDING,
      'ip link add wan up type bridge',
      'ip addr add 198.51.100.1/24 dev wan',
      'sysctl net.ipv4.ip_forward=1',
    )
    const addresses = {
      outside: '198.51.100.2',
      visitor: '198.51.100.3',
      edge: EDGE,
      takenEdge: TAKEN_EDGE,
    }
    for (const name of keysOf(addresses)) {
      await this.at[name].run(
        `ip link add eth0 up type veth peer name ${name} netns ${lan.namespace}`,
        `ip addr add ${addresses[name]}/24 dev eth0`,
        'ip route add default via 198.51.100.1',
      )
      await lan.run(`ip link set ${name} master wan up`)
    }
    await this.#startEdges()
  }

  async #startEdges(): Promise<void> {
    const { edge, takenEdge } = this.at
    await vi.waitUntil(
      async () => (await edge.run('ip link show eth0')).includes('state UP'),
      60_000,
    )
    await edge.ask('runEdge', EDGE)
    const mac = [2, 0, 0, 0, 0, 2]
    await takenEdge.ask('runTakenEdge', mac, SHARED)
    await takenEdge.run(
      `ip link set tunnel address ${mac.join(':')} arp off`,
      'sysctl net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.tunnel.rp_filter=0',
      'ip route add default dev tunnel table 1',
      ...FORGED.map((one) => `ip addr add ${one}/32 dev tunnel; ip rule add from ${one} table 1`),
    )
  }

  async #connectDevices(): Promise<void> {
    const { ann, lan, client, tablet } = this.at
    const mac = [2, 0, 0, 0, 0, 1]
    await ann.ask('openTunnel', DEVICES, mac)
    for (const name of keysOf(DEVICES)) {
      await ann.run(`ip link set ${name} netns ${this.at[name].namespace}`)
      await this.at[name].run(
        `ip link set ${name} address ${mac.join(':')} arp off up`,
        `ip addr add ${DEVICES[name]}/32 dev ${name}`,
        `ip route add default dev ${name}`,
      )
    }
    for (const one of [lan, client]) await one.run('ip route add 10.76.0.0/24 via 192.168.1.2')
    await tablet.ask('listen', [80])
  }

  /** It routes the ranges of pods and of the VPN to the gateway's machine, through the card. */
  async #connectLanCard(): Promise<void> {
    const { ann, hub } = this.at
    for (const vm of VMS.filter(({ lanMac }) => lanMac))
      await ann.ask('holdCard', vm, { epoch: 1n, reserved: [] })
    const [ipv4, ipv6] = LAN_CARD.addresses
    await hub.run(
      `ip link set eth1 address ${LAN_CARD.mac}`,
      `ip addr add ${ipv4}/24 dev eth1`,
      `ip addr add ${ipv6}/64 dev eth1 nodad`,
      ...['10.42.0.0/16', '10.43.0.0/16', '10.76.0.0/24', '172.17.0.1', '203.0.113.7'].map(
        (range) => `ip route add ${range} via 192.168.1.2`,
      ),
    )
    await hub.ask('listen', [80, ENGINE_PORT])
  }

  async #boot(name: keyof typeof GUESTS): Promise<void> {
    const guest = this.at[name]
    await this.#join(guest, name)
    await guest.ask('plugIn', name, { vlan: VLAN.id, hasLanCard: name === 'hub' })
    await guest.run(
      `ip link set eth0 address ${macOf(GUESTS[name])}`,
      `ip addr add ${GUESTS[name]}/24 dev eth0`,
      'ip route add default via 10.77.0.1',
      `ip link set vlan address ${macOf(GUESTS[name])}`,
      `ip addr add ${privateAddressOf(name)}/24 dev vlan`,
      // A stranger would not wait for an answer to ARP.
      `ip neighbour add 10.199.2.2 lladdr ${macOf(GUESTS.shop)} dev vlan`,
    )
  }

  async #restartDaemon(): Promise<Place> {
    await this.#daemon?.end('kill')
    this.#daemon = new Place(this.heard, this.at.ann)
    await this.#join(this.#daemon, 'ann')
    return this.#daemon
  }

  #join(place: Place, node = 'client'): Promise<void> {
    return place.ask('join', node, join(this.#folder, 'links'))
  }

  #initOf(machine: string) {
    const folder = join(this.#folder, machine)
    const folders = { folder, pluginFolder: `${folder}-bin`, configFolder: `${folder}-net.d` }
    return { ...folders, clusterRange: '10.42.0.0/16', serviceRange: '10.43.0.0/16' }
  }
}
