/** The LAN plan: which VM has which virtual IP and ports. */
import { toDo } from '@mycelium/interface/errors'
import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'
import { parseIpv4Interface } from './ipv4.ts'
import { eachPort, isLocal, type Port, type Ports } from './ports.ts'

export const RANGE_ADDRESSES_MAX = 256
/** The most published VMs, which is as many as a gateway serves. */
export const PUBLICATIONS_MAX = 256
/** The most published ports per VM. Each may cost a socket. */
export const PORTS_MAX = 1_024

/** An inclusive range of IPv4 addresses. */
export interface AddressRange {
  readonly first: number
  readonly last: number
}

/**
 * Where addresses come from: a static range or the DHCP server of the LAN. With `own`, there are no
 * virtual IPs, and each gateway opens the ports on its own address.
 */
export type Pool = AddressRange | 'dhcp' | 'own'

const DHCP_SLOT = 'dhcp/'
/** No VM can have this name. */
const SHARED_DHCP_SLOT = `${DHCP_SLOT}_shared`
/** The slot of the network's own address, if that comes from DHCP. */
export const NETWORK_DHCP_SLOT: string = `${DHCP_SLOT}_network`
/** The slot of the VPN's address, if that comes from DHCP. */
export const VPN_DHCP_SLOT: string = `${DHCP_SLOT}_vpn`

/** A TCP server, by its IPv4 address. */
export interface Server {
  readonly address: string
  readonly port: number
}

/** The virtual IP and published ports of one VM. */
export interface Publication {
  readonly vm: string
  /** The VM's id, so that a later VM with the same name is not published. */
  readonly id: string
  /** Its static virtual IP. It is absent if the VM needs none, or if `isLeased`. */
  readonly address?: string
  /** Set if its virtual IP is leased from the DHCP server, or if the plan `usesOwnAddresses`. */
  readonly isLeased?: true
  readonly isShared: boolean
  /** The ports. Only loopback ports have an `address`. */
  readonly ports: readonly Ports[]
  /** The servers that it reaches from its virtual IP. If present, it is not empty. */
  readonly outgoing?: readonly Server[]
}

/**
 * The owner of the publication that holds port 443 of the shared address while names are routed.
 * No VM can have this name. As a publication, it gets, keeps and changes its address as VMs do.
 */
export const NAME_ROUTER = 'HTTPS by name'

/** The DNS names that lead to one VM at the shared address. */
export interface Route extends Pick<Publication, 'vm' | 'id'> {
  readonly names: readonly string[]
  /** True if the names also answer clients with public addresses. */
  readonly isPublic: boolean
}

interface Routing {
  /** The key from which all gateways derive the same TCP sequence numbers. */
  readonly key: string
  /** True if the shared address is kept even without routes. */
  readonly isReserved: boolean
  readonly routes: readonly Route[]
}

export interface LanPlan {
  /** Present exactly if {@link NAME_ROUTER} is among the publications. */
  readonly routing?: Routing
  /** The static range. With `isDhcp`, it remains only for the VMs that have an address in it. */
  readonly range?: AddressRange
  /** Set if newly published VMs get their address from the DHCP server. */
  readonly isDhcp?: true
  /** Set, together with `isDhcp`, if the gateways' own addresses take the place of leased ones. */
  readonly usesOwnAddresses?: true
  readonly publications: readonly Publication[]
}

export interface Refusal {
  readonly problem: string
  /** True if the request conflicts with something that is already in use. */
  readonly isTaken?: boolean
}

/**
 * Returns the slot of a VM, which identifies its virtual IP among gateways. That is a static
 * address itself, or a name such as `dhcp/photos` that stays when a leased address changes.
 */
export function slotOf({ vm, address, isLeased, isShared }: Publication): string | undefined {
  if (!isLeased) return address
  return isShared ? SHARED_DHCP_SLOT : DHCP_SLOT + vm
}

/** Returns the host name of a slot for the DHCP server, or undefined for a static address. */
export function dhcpNameOf(slot: string): string | undefined {
  if (slot === SHARED_DHCP_SLOT) return 'mycelium-shared'
  if (slot === NETWORK_DHCP_SLOT) return 'mycelium-network'
  if (slot === VPN_DHCP_SLOT) return 'mycelium-vpn'
  return slot.startsWith(DHCP_SLOT) ? slot.slice(DHCP_SLOT.length) : undefined
}

/** Returns the pool from which a VM has its virtual IP, if it has one. */
export function poolOf(
  { range, usesOwnAddresses }: LanPlan,
  { address, isLeased }: Publication,
): Pool | undefined {
  if (isLeased) return usesOwnAddresses ? 'own' : 'dhcp'
  return address === undefined ? undefined : range
}

/** Returns the pools that are in use. The first one is that of newly published VMs. */
export function poolsOf({
  range,
  isDhcp,
  usesOwnAddresses,
  publications,
}: LanPlan): readonly Pool[] {
  if (usesOwnAddresses) return ['own']
  const ranges = range ? [range] : []
  if (isDhcp) return ['dhcp', ...ranges]
  return publications.some(({ isLeased }) => isLeased) ? [...ranges, 'dhcp'] : ranges
}

/** Parses `192.168.1.240-192.168.1.249`, `192.168.1.240-249`, `192.168.1.240/29` or one address. */
export function parseRange(text: string): AddressRange | Refusal {
  const [, start = '', end = start, prefix = '32'] =
    /^([\d.]+)(?:-([\d.]+)|\/([12]?\d|3[012]))?$/.exec(text) ?? []
  const first = parseIpv4Interface(`${start}/8`)?.host
  const named = parseIpv4(end.includes('.') ? end : start.replace(/\d+$/, end))
  const size = 2 ** (32 - Number(prefix))
  if (first === undefined || named === undefined || named < first || first % size !== 0) {
    return {
      problem: `${text} is not a range: it must be like 192.168.1.240-249 or 192.168.1.240/29`,
    }
  }
  const last = named + size - 1
  if (last - first < RANGE_ADDRESSES_MAX) return { first, last }
  return { problem: `${text} has more than ${RANGE_ADDRESSES_MAX} addresses` }
}

export function formatRange(pool: Pool): string {
  return typeof pool === 'string'
    ? pool
    : [...new Set([pool.first, pool.last])].map(formatIpv4).join('-')
}

export function addressesOf(range: AddressRange | undefined): readonly string[] {
  if (range === undefined) return []
  return Array.from({ length: range.last - range.first + 1 }, (_, at) =>
    formatIpv4(range.first + at),
  )
}

export function without(plan: LanPlan, name: string): LanPlan {
  return { ...plan, publications: plan.publications.filter(({ vm }) => vm !== name) }
}

/** A request to publish a VM. Its ports may name an address in the range. */
export type PublishRequest = Omit<Publication, 'address' | 'isLeased'>

/**
 * Returns the plan with this VM published. The VM keeps its address if it can, and VMs that share
 * an address move together.
 *
 * @param conflicts - the slots that cannot be used, each with the other device that uses it
 * @param lastResort - the network's own address, which is chosen only if no other is free
 */
export function withPublication(
  plan: LanPlan,
  wish: PublishRequest,
  conflicts: ReadonlyMap<string, string> = new Map(),
  lastResort?: string,
): LanPlan | Refusal {
  const others = without(plan, wish.vm).publications
  if (others.length >= PUBLICATIONS_MAX)
    return { problem: `at most ${PUBLICATIONS_MAX} VMs can be published`, isTaken: true }
  if (wish.ports.reduce((sum, { count }) => sum + count, 0) > PORTS_MAX)
    return { problem: `a VM can publish at most ${PORTS_MAX} ports` }
  if (wish.outgoing && wish.isShared)
    return { problem: `${wish.vm} uses shares, so it needs its own address: leave out --shared` }
  if (wish.outgoing && plan.usesOwnAddresses) return sharesNeedAddress(wish.vm)
  const needsAddress = wish.outgoing !== undefined || !wish.ports.every(isLocal)
  const address = needsAddress ? chooseAddress(plan, wish, conflicts, lastResort) : undefined
  if (typeof address === 'object') return address
  const isShared = wish.isShared && address !== undefined
  const moved = ({ vm, id, ports, outgoing }: PublishRequest): Publication => ({
    ...{ vm, id, isShared, ports },
    ...(outgoing && { outgoing }),
    ...(address === 'dhcp' ? { isLeased: true } : address && { address }),
  })
  const ports = wish.ports.map((one): Ports => {
    const { protocol, own, guest, count } = one
    return isLocal(one) ? one : { protocol, own, guest, count }
  })
  const publications = [
    ...others.map((other) => (isShared && other.isShared ? moved(other) : other)),
    moved({ ...wish, ports }),
  ]
  const after = { ...plan, publications }
  return clashIn(after) ?? after
}

export function sharesNeedAddress(vm: string): Refusal {
  return { problem: `${vm} uses shares, so it needs a virtual IP, and lan range own gives none` }
}

/** Returns a static address, or `dhcp`. A VM keeps the kind of address that it has. */
function chooseAddress(
  plan: LanPlan,
  wish: PublishRequest,
  conflicts: ReadonlyMap<string, string>,
  lastResort: string | undefined,
): string | Refusal {
  const { range, isDhcp, publications } = plan
  const named = wish.ports.find((one) => !isLocal(one) && one.address)?.address
  const present =
    publications.find(({ isShared }) => isShared && wish.isShared) ??
    publications.find(({ vm }) => vm === wish.vm)
  const slot = present && slotOf(present)
  const isLeased = slot === undefined || conflicts.has(slot) ? isDhcp : present?.isLeased
  if (isLeased && named === undefined) return 'dhcp'
  if (plan.usesOwnAddresses)
    return { problem: toDo('the gateways use their own addresses', `leave out ${named}`) }
  if (range) return chooseInRange({ range, publications }, wish, conflicts, lastResort)
  const example = 'mycelium lan range 192.168.1.240-249'
  return {
    problem: isDhcp
      ? toDo('the DHCP server chooses addresses', `leave out ${named}, or reserve it: ${example}`)
      : toDo(
          'no addresses are reserved',
          `mycelium lan range dhcp, or choose some outside the DHCP range, as in ${example}`,
        ),
  }
}

function chooseInRange(
  { range, publications }: LanPlan & { readonly range: AddressRange },
  wish: PublishRequest,
  conflicts: ReadonlyMap<string, string>,
  lastResort: string | undefined,
): string | Refusal {
  const others = publications.filter(({ vm }) => vm !== wish.vm)
  const ownerOf = (address: string): string | undefined =>
    conflicts.get(address) ??
    others.find((one) => one.address === address && !(one.isShared && wish.isShared))?.vm
  const all = addressesOf(range)
  const shared = others.find(({ isShared }) => isShared && wish.isShared)?.address
  const [named, second] = new Set(
    wish.ports.flatMap((one) => (isLocal(one) ? [] : (one.address ?? []))),
  )
  if (second !== undefined) return { problem: `a VM has one address, not ${named} and ${second}` }
  if (named !== undefined) {
    if (!all.includes(named))
      return { problem: `${named} is not in the range ${formatRange(range)}` }
    if (shared && shared !== named)
      return { problem: `the shared address is ${shared}, not ${named}` }
    const owner = ownerOf(named)
    return owner === undefined ? named : { problem: `${owner} has ${named}`, isTaken: true }
  }
  const before = publications.find(({ vm }) => vm === wish.vm)?.address
  const ordered = all.toSorted(
    (one, other) => Number(one === lastResort) - Number(other === lastResort),
  )
  const free = [shared, before, ...ordered].find((one) => one && ownerOf(one) === undefined)
  const remedy = 'reserve more, or publish several VMs with --shared'
  return (
    free ?? { problem: `no address of ${formatRange(range)} is free: ${remedy}`, isTaken: true }
  )
}

/** Returns a refusal if two publications need the same port of an address. */
export function clashIn({ publications, usesOwnAddresses }: LanPlan): Refusal | undefined {
  const owners = new Map<string, string>()
  for (const publication of publications) {
    const { vm, ports } = publication
    for (const port of eachPort(ports)) {
      const host = usesOwnAddresses ? '0.0.0.0' : slotOf(publication)
      const place = endpointOf(port.address ?? host ?? '', port)
      const owner = owners.get(place)
      if (owner === vm) return { problem: `the port ${port.own}/${port.protocol} is named twice` }
      const remedy = vm === NAME_ROUTER ? `names need it, so move ${owner} to` : 'take'
      if (owner) return { problem: `${owner} has ${place}: ${remedy} another port`, isTaken: true }
      owners.set(place, vm)
    }
  }
  return undefined
}

export function endpointOf(
  address: string,
  { own, protocol }: Pick<Port, 'own' | 'protocol'>,
): string {
  return `${address}:${own}/${protocol}`
}

/**
 * Returns the plan with a VM's earlier publication restored, unless another VM has taken its
 * address or ports.
 */
export function restored(plan: LanPlan, before: Publication | undefined): LanPlan {
  if (before === undefined) return plan
  const { address, isShared } = before
  const ports = before.ports.map((one) => (address && !isShared ? { address, ...one } : one))
  const after = withPublication(
    { ...plan, publications: [...plan.publications, before] },
    { ...before, ports },
  )
  return 'problem' in after ? plan : after
}
