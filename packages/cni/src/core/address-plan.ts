import type { NodeId } from '@mycelium/interface'
import { parseIpv4Lenient } from '@mycelium/interface/ipv4'
import type { Machine } from './cluster.ts'
import { formatRange, isIn, overlap, parseRange, type Range } from './ipv4.ts'

/** The smallest pod range: the network address, the gateway, one pod and broadcast. */
const RANGE_SIZE_MIN = 4
const LOOPBACK: Range = [127 * 2 ** 24, 128 * 2 ** 24 - 1]

/** Maps pod and host addresses to the machines that own them. */
export class AddressPlan {
  /** This machine's pod range. */
  readonly ownRange: Range | undefined
  /** The other machines. */
  readonly peers: readonly NodeId[]
  /** The host addresses of the peers, except those that several share, as behind two NATs. */
  readonly peerAddresses: readonly number[]
  /** The peers that relay packets, in the same order on all machines. */
  readonly hubs: readonly NodeId[]
  /** The gateway address of each machine's pod range. */
  readonly gateways: readonly number[]
  /** Describes each machine that was left out of the plan, and why. */
  readonly faults: readonly string[]
  readonly #self: NodeId
  readonly #isHub: boolean
  /** Sorted by first address. */
  readonly #ranges: readonly { readonly range: Range; readonly node: NodeId }[]

  constructor(self: NodeId, clusterRange: Range, machines: readonly Machine[]) {
    const faults: string[] = []
    const ranges = new Map<NodeId, Range>()
    const owners = new Map<number, NodeId | undefined>()
    // Sort, so that all machines compute the same plan from any input order.
    const ordered = machines.toSorted((one, other) => (one.node < other.node ? -1 : 1))
    for (const { node, podRange, addresses = [] } of ordered) {
      const range = parseRange(podRange)
      const fault = range ? faultOf(range, clusterRange, ranges) : 'is not an IPv4 range'
      if (!range || fault !== undefined || ranges.has(node)) {
        faults.push(`the pod range ${podRange} of ${node} ${fault ?? 'is its second range'}`)
        continue
      }
      ranges.set(node, range)
      for (const address of new Set(addresses.map(parseIpv4Lenient))) {
        if (address === undefined || isIn(clusterRange, address) || isIn(LOOPBACK, address))
          continue
        owners.set(address, owners.has(address) ? undefined : node)
      }
    }
    const single = [...owners].flatMap(([address, node]) => (node ? [{ address, node }] : []))
    this.ownRange = ranges.get(self)
    this.peers = [...ranges.keys()].filter((node) => node !== self)
    this.peerAddresses = single.filter(({ node }) => node !== self).map(({ address }) => address)
    const hubs = new Set(machines.filter(({ isHub }) => isHub).map(({ node }) => node))
    this.hubs = this.peers.filter((node) => hubs.has(node))
    this.gateways = [...ranges.values()].map(gatewayOf)
    this.faults = faults
    this.#self = self
    this.#isHub = hubs.has(self)
    this.#ranges = [
      ...[...ranges].map(([node, range]) => ({ node, range })),
      ...single.map(({ address, node }) => ({ node, range: [address, address] as const })),
    ].sort((one, other) => one.range[0] - other.range[0])
  }

  ownerOf(address: number): NodeId | undefined {
    for (let [low, high] = [0, this.#ranges.length]; low < high;) {
      const middle = (low + high) >> 1
      const entry = this.#ranges[middle]
      if (!entry || address < entry.range[0]) high = middle
      else if (address > entry.range[1]) low = middle + 1
      else return entry.node
    }
    return undefined
  }

  /** Returns the destination machine of a packet received from `from`, or undefined to drop it. */
  nextOf(from: NodeId, source: number, target: number): NodeId | undefined {
    const [sender, receiver] = [this.ownerOf(source), this.ownerOf(target)]
    if (sender === undefined || sender === this.#self || receiver === from) return undefined
    const isTrusted = sender === from || this.hubs.includes(from)
    return isTrusted && (receiver === this.#self || this.#isHub) ? receiver : undefined
  }
}

function faultOf(range: Range, all: Range, taken: ReadonlyMap<NodeId, Range>): string | undefined {
  if (!range.every((end) => isIn(all, end))) return `is not within ${formatRange(all)}`
  if (range[1] - range[0] + 1 < RANGE_SIZE_MIN) return 'has no room for a pod'
  const [rival] = [...taken].find(([, other]) => overlap(range, other)) ?? []
  return rival && `overlaps that of ${rival}`
}

/**
 * Returns the gateway address of a pod range, which is its machine's address in the pod network.
 */
export const gatewayOf = ([first]: Range): number => first + 1

/**
 * Returns the next free pod address after `latest`. Addresses are allocated round-robin, because
 * other machines may take a moment to learn that an address has a new pod.
 */
export function nextAddress(
  range: Range,
  taken: ReadonlySet<number>,
  latest: number,
): number | undefined {
  const first = gatewayOf(range) + 1
  const count = range[1] - first
  const start = isIn(range, latest) ? Math.max(0, latest + 1 - first) : 0
  for (let step = 0; step < count; step++) {
    const address = first + ((start + step) % count)
    if (!taken.has(address)) return address
  }
  return undefined
}
