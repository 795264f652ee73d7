/**
 * Measures who reaches what, and compares that with the table in docs/explanation/security.md.
 *
 * The gateway, its firewalls, published addresses and loopback relays, passt, the pod network and
 * its rules are the real ones. These stand in:
 *
 * - a network namespace for each guest and pod, with a TAP interface for a guest's card;
 * - a TAP interface for the decrypted packets of each VPN device;
 * - a TAP interface in front of the tunnel, for an edge that a stranger has taken over;
 * - DNAT rules for kube-proxy, and plain listeners for the engine, the API, kubelets and DNS;
 * - unix sockets for the links. A client node asks the gateway for the engine through them; the
 *   link by which agents reach the API is not part of this site.
 *
 * A target is reached if a token arrives there, whether or not an answer could return.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import { hasPasst } from '@mycelium/gateway'
import { ENGINE_PORT } from '@mycelium/images'
import { SPLICED_PORTS } from '@mycelium/interface'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { clientHello } from '@mycelium/test-support/client-hello'
import type { Probe } from './programs/place.ts'
import {
  EDGE,
  ENDPOINT_PORT,
  FORGED,
  LAN_CARD,
  type Name,
  PUBLISHED_SOURCE_PORT,
  SHARED,
  Site,
} from './site.ts'

/** A path to a target. `control` is a source that must reach it, which proves that it listens. */
type Uplink = Omit<Probe, 'token'> & { readonly control: Name }

const tcp = (control: Name, port: number, ...hosts: string[]): Uplink[] =>
  hosts.map((host) => ({ protocol: 'tcp', host, port, control }))
const both = (...args: Parameters<typeof tcp>): Uplink[] =>
  tcp(...args).flatMap((way) => [way, { ...way, protocol: 'udp' }])
/** Guests and VPN devices resolve a name to its VM address, and all others to the shared one. */
const named = (name: string, guest: string): Uplink[] => [
  { protocol: 'tcp', host: SHARED, port: 443, hello: clientHello({ name }), control: 'lan' },
  ...tcp('ann', 443, guest),
]
const onMachines = (port: number): Uplink[] => [
  ...tcp('ann', port, '192.168.1.2', 'fd00::2', '10.77.0.1', '172.17.0.1'),
  ...tcp('ann', port, '10.42.0.1', '10.42.1.1'),
  ...tcp('bob', port, '192.168.1.3', 'fd00::3'),
]

/** The sources and targets, named as in the rows and columns of the documented table. */
const SOURCES = {
  'public side': 'outside',
  'LAN device': 'lan',
  'client node': 'client',
  'Compose guest': 'blog',
  'member of a private network': 'app',
  'guest on the LAN': 'hub',
  VM: 'worker',
  'VPN device': 'phone',
  'program on the gateway': 'ann',
} as const
/** These are measured while the gateway has a tunnel to their edge. */
const EDGE_SOURCES = { 'public side of the edge': 'visitor', edge: 'takenEdge' } as const
/** The row of the daemon's connections to git servers, which is measured with Kubernetes. */
const FETCH = 'fetch of `deploy --git`'
const TARGETS = {
  LAN: both('lan', 80, '192.168.1.1'),
  'VPN device': both('tablet', 80, '10.76.0.3'),
  'published port': [...both('lan', 80, '192.168.1.240'), ...both('ann', 80, '10.77.0.2')],
  'private HTTPS name': named('private.test', '10.77.0.2'),
  'public HTTPS name': named('public.test', '10.77.0.4'),
  'unpublished port of a project': [
    ...both('shop', 6_379, '10.77.0.2'),
    ...tcp('shop', SPLICED_PORTS.https, '10.77.0.2'),
  ],
  'service on a private network': both('app', 6_379, '10.199.2.2'),
  'unpublished port of a VM': both('ann', 6_379, '10.77.0.4'),
  'loopback port': [...both('ann', 5_432, '127.0.0.1'), ...both('shop', 5_432, '10.77.0.2')],
  engine: [
    ...tcp('shop', ENGINE_PORT, '10.77.0.2'),
    { protocol: 'link', host: 'shop', port: ENGINE_PORT, control: 'bob' } as const,
  ],
}
const KUBERNETES_TARGETS = {
  pod: both('ann', 80, '10.42.0.2', '10.42.1.2'),
  'pod that denies all': [
    ...both('ann', 80, '10.42.0.3', '10.43.0.10', '203.0.113.7'),
    ...both('ann', 30_080, '192.168.1.2'),
  ],
  service: [
    ...both('ann', 80, '10.43.0.7', '10.43.0.8'),
    ...both('ann', 53, '10.43.0.9', '10.42.0.1', '10.42.1.1'),
  ],
  API: [...onMachines(6_443), ...tcp('ann', 443, '10.43.0.1', '10.43.0.2')],
  kubelet: onMachines(10_250),
}
/** A LAN may itself use the range of pods. */
const LAN_IN_POD_RANGE = both('lan', 80, '10.42.200.1')

/** The first round resolves neighbours and opens links. Later rounds give probes more time. */
const ROUNDS = 4

type Table = Record<string, Record<string, boolean>>

/**
 * Reads the documented table.
 * @param isForwarding - the administrator has enabled `ip_forward`
 */
function readPage(isForwarding: boolean): Table {
  const page = readFileSync(
    new URL('../../../../docs/explanation/security.md', import.meta.url),
    'utf8',
  )
  const [lines = ''] = /^\| from \\ to \|[^]*?\n\n/m.exec(page) ?? []
  const [[, ...columns] = [], , ...rows] = lines
    .trim()
    .split('\n')
    .map((line) => line.slice(2, -2).split(' | '))
  const meanings: Record<string, boolean> = { yes: true, no: false, routed: isForwarding }
  const rowOf = (cells: readonly string[]) =>
    Object.fromEntries(columns.map((column, at) => [column, meanings[cells[at] ?? '']]))
  return Object.fromEntries(rows.map(([source, ...cells]) => [source, rowOf(cells)])) as Table
}

/** The probes from one source to one target, and their expected outcome. */
interface Cell {
  readonly name: string
  readonly from: Name
  readonly ways: readonly Omit<Probe, 'token'>[]
  readonly isOpen: boolean | undefined
}

const textOf = ({ protocol, host, port, fromPort, fromAddress }: Cell['ways'][number]): string =>
  `${protocol} ${host} port ${port} from ${fromAddress ?? '*'}:${fromPort ?? '*'}`

/** Returns the probes of a source. A visitor knows only the edge, which may forge any address. */
function waysFrom(from: Name, ways: readonly Uplink[]): Cell['ways'] {
  const ofPackets = ways.filter(({ protocol }) => protocol !== 'link')
  if (from === 'visitor') return ofPackets.map((way) => ({ ...way, host: EDGE }))
  if (from === 'takenEdge') {
    const overIpv4 = ofPackets.filter(({ host }) => isIPv4(host))
    return overIpv4.flatMap((way) => FORGED.map((fromAddress) => ({ ...way, fromAddress })))
  }
  // On the gateway, only the daemon can use the link, and other programs cannot.
  if (from === 'client') return ways
  // What a guest sends from a published port takes another path.
  const more = from === 'blog' ? ways : []
  return [...ofPackets, ...more.map((way) => ({ ...way, fromPort: PUBLISHED_SOURCE_PORT }))]
}

function cellsOf(sources: Record<string, Name>, targets: Record<string, Uplink[]>, page: Table) {
  return Object.entries(targets).flatMap(([target, ways]): Cell[] => [
    ...ways.map((way) => {
      return { name: `control of ${target}`, from: way.control, ways: [way], isOpen: true }
    }),
    ...Object.entries(sources).map(([source, from]) => ({
      name: `${source} -> ${target}`,
      from,
      ways: waysFrom(from, ways),
      isOpen: page[source]?.[target],
    })),
  ])
}

const mayRun = spawnSync('unshare', ['--net', 'nft', 'list', 'ruleset']).status === 0 && hasPasst()
const NOT_TRIED = mayRun ? '' : ' (not tried: needs root, nftables and passt)'

describe.skipIf(!mayRun)(
  `network reachability matches docs/explanation/security.md${NOT_TRIED}`,
  () => {
    let site: Site
    let round = 0

    const tokenOf = (cell: Cell, way: Cell['ways'][number], at: number): string =>
      `${at} ${cell.name} ${textOf(way)}`
    const arrivals = (cell: Cell, at: number) =>
      cell.ways.filter((way) => site.heard.has(tokenOf(cell, way, at)))
    /** Returns true if each protocol has got through by at least one path. */
    const isReached = (cell: Cell): boolean => {
      const arrived = new Set(arrivals(cell, round).map(({ protocol }) => protocol))
      return cell.ways.every(({ protocol }) => arrived.has(protocol))
    }
    const probe = (cells: readonly Cell[]) =>
      Promise.all(
        cells.map((cell) => {
          const probes = cell.ways.map((way) => ({ ...way, token: tokenOf(cell, way, round) }))
          return site.at[cell.from].ask('probe', probes)
        }),
      )

    /**
     * Probes all cells in rounds. A round ends when all open cells are reached, so the probes of a
     * closed cell get several times as long as the slowest open cell needed.
     *
     * @returns the cells that are not as expected
     */
    async function measure(cells: readonly Cell[], roundCount = ROUNDS): Promise<string[]> {
      const missing = () => cells.filter((cell) => cell.isOpen !== false && !isReached(cell))
      const rounds = Array.from({ length: roundCount }, (_, at) => round + 1 + at)
      for (round of rounds) {
        await probe(cells)
        // Datagrams may be lost. A fetch has none, and costs a process.
        const lost = () => missing().filter(({ name }) => !name.startsWith(FETCH))
        const again = setInterval(() => void probe(lost()), 500)
        await vi
          .waitUntil(() => missing().length === 0, { timeout: 60_000, interval: 20 })
          .catch(() => {}) // The result lists the missing cells.
        clearInterval(again)
        if (missing().length > 0) break
      }
      await Promise.all(Object.values(site.at).map((place) => place.ask('endProbes')))
      const opened = cells
        .filter(({ isOpen }) => isOpen !== true)
        .flatMap((cell) =>
          rounds.flatMap((at) => arrivals(cell, at).map((way) => `${cell.name} by ${textOf(way)}`)),
        )
      return [...missing().map(({ name }) => `not reached: ${name}`), ...new Set(opened)]
    }

    function measureWithout(): Promise<string[]> {
      const atCard = [80, ENGINE_PORT].flatMap((port) =>
        tcp('hub', port, ...LAN_CARD.addresses).flatMap((way): Cell[] => [
          { name: 'control of the card', from: 'hub', ways: [way], isOpen: true },
          { name: 'LAN device -> card', from: 'lan', ways: [way], isOpen: port !== ENGINE_PORT },
        ]),
      )
      const fromGuest = { name: 'a LAN in the range of pods', ways: LAN_IN_POD_RANGE, isOpen: true }
      return measure([
        ...cellsOf(SOURCES, TARGETS, readPage(false)),
        { ...fromGuest, from: 'blog' },
        ...atCard,
      ])
    }

    function measureWith(page: Table): Promise<string[]> {
      const sources = { ...SOURCES, pod: 'job' } as const
      const targets = { ...TARGETS, ...KUBERNETES_TARGETS }
      const rows = [...Object.keys({ ...sources, ...EDGE_SOURCES }), FETCH]
      expect(Object.keys(page).sort()).toEqual(rows.sort())
      expect(Object.keys(page['pod'] ?? {})).toEqual(Object.keys(targets))
      const ways = tcp('blog', ENDPOINT_PORT, '10.77.0.1')
      const endpoint = { name: 'an endpoint', from: 'blog', ways, isOpen: true } as const
      return measure([...cellsOf(sources, targets, page), endpoint])
    }

    /** A router may go on forwarding its ports, so its public side is measured too. */
    async function measureEdges(targets: Record<string, Uplink[]>): Promise<string[]> {
      const { edge, ...ofVisitor } = EDGE_SOURCES
      await site.useEdge('edge')
      const sources = { ...ofVisitor, 'public side': 'outside' } as const
      const byVisitors = await measure(cellsOf(sources, targets, readPage(false)))
      await site.useEdge('takenEdge')
      // Guests trust private addresses, so not even a public name may be reached from one.
      const forged = waysFrom(edge, TARGETS['public HTTPS name']).filter(
        ({ fromAddress }) => fromAddress !== FORGED[0],
      )
      const asLocal = { name: 'a private source', from: edge, ways: forged, isOpen: false }
      return [
        ...byVisitors,
        ...(await measure([...cellsOf({ edge }, targets, readPage(false)), asLocal])),
      ]
    }

    const forwarding = (): Promise<string> => site.at.ann.run('sysctl -n net.ipv4.ip_forward')

    beforeAll(async () => {
      site = new Site()
      await site.start()
    })
    afterAll(() => site[Symbol.asyncDispose]())

    it('without Kubernetes', async () => {
      expect(await measureWithout()).toEqual([])
    })

    it('with Kubernetes, which is enabled while the guests and their passts run', async () => {
      await site.enableKubernetes()
      expect(await measureWith(readPage(false))).toEqual([])
    })

    it('by the fetch of deploy --git, while Kubernetes is enabled', async () => {
      const targets = Object.entries({ ...TARGETS, ...KUBERNETES_TARGETS })
      const cells = targets.map(([target, ways]): Cell => ({
        name: `${FETCH} -> ${target}`,
        from: 'ann',
        ways: ways
          .filter(({ protocol, host }) => protocol === 'tcp' && isIPv4(host))
          .map((way) => ({ ...way, protocol: 'fetch' })),
        isOpen: readPage(false)[FETCH]?.[target],
      }))
      expect(await measure(cells, 2)).toEqual([])
    })

    it('through the edge, and from an edge that a stranger has taken over', async () => {
      expect(await measureEdges({ ...TARGETS, ...KUBERNETES_TARGETS })).toEqual([])
    })

    it('after a killed and restarted daemon has disabled Kubernetes', async () => {
      await site.disableKubernetes()
      expect(await forwarding()).toBe('0')
      expect(await measureWithout()).toEqual([])
    })

    it('with Kubernetes on a gateway whose administrator has turned forwarding on', async () => {
      await site.at.ann.run('sysctl net.ipv4.ip_forward=1')
      await site.enableKubernetes()
      expect(await measureWith(readPage(true))).toEqual([])
      await site.disableKubernetes()
      expect(await forwarding()).toBe('1')
    })
  },
)
