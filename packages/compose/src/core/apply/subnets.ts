/**
 * Chooses the engine's subnets. Docker avoids the networks that its host has routes to, but a guest
 * sees none of them, while it sees each client's own address. It would send its replies to a client
 * in one of its subnets to its own bridge.
 */
import { toDo } from '@mycelium/interface/errors'
import { formatIpv4, parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { isOnLanCard } from '../model/lan-device.ts'
import type { ComposeModel, ComposeResource } from '../model/project-source.ts'

/** A network that exists in the engine. */
export interface EngineNetwork {
  readonly id: string
  readonly name: string
  /** Its IPv4 subnets, such as `172.18.0.0/16`. */
  readonly subnets: readonly string[]
  /** True if Compose has made it for the project. */
  readonly isOwn: boolean
}

export interface SubnetPlan {
  /** The model with a subnet for each network. */
  readonly model: ComposeModel
  /** The networks that must be removed, so that Compose makes them again. */
  readonly misplaced: readonly EngineNetwork[]
}

/** The name of the network of builds and of `network_mode: bridge`. */
export const DEFAULT_BRIDGE = 'bridge'
/** The most address pools that the engine is given. Docker has 31. */
const POOLS_MAX = 32

const series = (count: number, subnet: (index: number) => string): string[] =>
  Array.from({ length: count }, (_, index) => subnet(index))

/**
 * Docker's own pools come first, because applications trust proxies in them by default. The others
 * remain if a VPN routes those.
 */
const CANDIDATES = [
  ...series(15, (index) => `172.${17 + index}.0.0/16`),
  ...series(16, (index) => `192.168.${16 * index}.0/20`),
  ...series(50, (index) => `10.${200 + index}.0.0/16`),
  ...series(16, (index) => `198.19.${16 * index}.0/20`),
]

/** Returns undefined unless the text is an IPv4 subnet, or an address with its prefix length. */
function boundsOf(subnet: string): { readonly first: number; readonly end: number } | undefined {
  const [, text = '', length] = /^([\d.]+)\/([12]?\d|3[012])$/.exec(subnet) ?? []
  const address = parseIpv4Lenient(text)
  if (address === undefined) return undefined
  const size = 2 ** (32 - Number(length))
  const first = address - (address % size)
  return { first, end: first + size }
}

export const isIpv4Subnet = (text: string): boolean => boundsOf(text) !== undefined

/** Returns the first of `others` that shares an address with one of `subnets`. */
function overlapOf(subnets: readonly string[], others: readonly string[]): string | undefined {
  const all = subnets.flatMap((subnet) => boundsOf(subnet) ?? [])
  return others.find((text) => {
    const other = boundsOf(text)
    return other && all.some(({ first, end }) => first < other.end && other.first < end)
  })
}

const freeBeside = (taken: readonly string[]): string[] =>
  CANDIDATES.filter((subnet) => overlapOf([subnet], taken) === undefined)

type Ipam = { readonly config?: readonly { readonly subnet?: string }[] } | undefined

/** Returns the IPv4 subnets that the Compose file gives a network. */
function fixedIn(network: ComposeResource): string[] {
  const { config = [] } = (network['ipam'] as Ipam) ?? {}
  return config.map(({ subnet = '' }) => subnet).filter(isIpv4Subnet)
}

const allFixedIn = ({ networks = {} }: ComposeModel): string[] =>
  Object.values(networks).flatMap(fixedIn)

const keyOf = (subnets: readonly string[]): string =>
  subnets
    .map((subnet) => JSON.stringify(boundsOf(subnet)))
    .toSorted()
    .join()

/** Returns a warning for each subnet of the Compose file that overlaps a reserved one. */
export function subnetWarnings(
  { networks = {} }: ComposeModel,
  reserved: readonly string[],
): string[] {
  return Object.entries(networks).flatMap(([name, network]) =>
    fixedIn(network).flatMap((subnet) => {
      const other = overlapOf([subnet], reserved)
      if (other === undefined || isOnLanCard(network)) return []
      return toDo(
        `the subnet ${subnet} of the network ${name} overlaps ${other}, which the LAN, a gateway ` +
          'or the VMs use, so the project cannot talk to addresses in both',
        `remove networks.${name}.ipam, or choose another subnet`,
      )
    }),
  )
}

/** Gives each network a subnet. One that exists keeps its own, unless that is wrong now. */
export function planSubnets(
  model: ComposeModel,
  existing: readonly EngineNetwork[],
  reserved: readonly string[],
): SubnetPlan {
  const wanted = Object.entries(model.networks ?? {})
  const avoided = [...reserved, ...allFixedIn(model)]
  const misplaced = existing.filter(({ name, subnets, isOwn }) => {
    const fixed = fixedIn(wanted.find(([, network]) => network['name'] === name)?.[1] ?? {})
    if (fixed.length > 0) return isOwn && keyOf(fixed) !== keyOf(subnets)
    return isOwn && overlapOf(subnets, avoided) !== undefined
  })
  const kept = existing.filter((network) => !misplaced.includes(network))
  const free = freeBeside([...avoided, ...kept.flatMap(({ subnets }) => subnets)])
  const networks = wanted.map(([key, network]) => {
    if (network.external || fixedIn(network).length > 0) return [key, network] as const
    const found = kept.find(({ name }) => name === network['name'])
    const subnet = found ? found.subnets[0] : free.shift()
    if (subnet === undefined) return [key, network] as const
    const ipam = network['ipam'] as Ipam
    const config = [{ subnet }, ...(ipam?.config ?? [])]
    return [key, { ...network, ipam: { ...ipam, config } }] as const
  })
  return {
    model: wanted.length > 0 ? { ...model, networks: Object.fromEntries(networks) } : model,
    misplaced,
  }
}

/**
 * Returns the part of `daemon.json` with the default bridge and the address pools. The pools serve
 * the networks that a container makes through the engine's socket.
 *
 * @param bridge - the subnet of the default bridge
 */
export function engineSubnets(bridge: string, reserved: readonly string[]): object {
  const sizeOf = (subnet: string): number => Number(subnet.split('/')[1])
  const pools = freeBeside([...reserved, bridge]).slice(0, POOLS_MAX)
  return {
    bip: `${formatIpv4((boundsOf(bridge)?.first ?? 0) + 1)}/${sizeOf(bridge)}`,
    'default-address-pools': pools.map((base) => ({ base, size: sizeOf(base) })),
  }
}

/** Returns a new subnet for the default bridge, or undefined if it can keep its own. */
export function bridgeMove(
  model: ComposeModel,
  existing: readonly EngineNetwork[],
  reserved: readonly string[],
): { readonly from: string; readonly to: string } | undefined {
  const [from = ''] = existing.find(({ name }) => name === DEFAULT_BRIDGE)?.subnets ?? []
  if (overlapOf([from], reserved) === undefined) return undefined
  const taken = existing.flatMap(({ subnets }) => subnets)
  const [to] = freeBeside([...reserved, ...allFixedIn(model), ...taken])
  return to === undefined ? undefined : { from, to }
}
