/** Builds the status of a published VM. */
import { endOfDhcpLease } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { DHCP_REMEDY } from '../../core/findings.ts'
import { isPublicAddress } from '../../core/links.ts'
import { endpointOf, type LanPlan, NAME_ROUTER, type Publication } from '../../core/plan.ts'
import { formatPorts, isLocal, urlOf } from '../../core/ports.ts'
import { httpOwnerOf } from '../../core/routes.ts'
import type { Published } from './commands.ts'
import type { DhcpStatus, VirtualIpStatus } from './gateway-state.ts'

/** What to do if a virtual IP is held, but does not answer another machine. */
export const SILENCE_REMEDY =
  "allow more than one MAC address on the holder's port of the switch or hypervisor, or publish " +
  "on the gateways' own addresses: mycelium lan range own"

/** Says that a virtual IP does not answer these nodes, if there are any. */
export function silenceNote(
  address: string | undefined,
  nodes: readonly NodeId[] = [],
): string | undefined {
  if (nodes.length === 0) return undefined
  return toDo(`${address} does not answer ${nodes.join(', ')}`, SILENCE_REMEDY)
}

export interface Found {
  /** The DHCP state, whose lease is absent if it has ended. It is known even without a holder. */
  readonly dhcp?: DhcpStatus | undefined
  readonly holder?: NodeId | undefined
  readonly status?: VirtualIpStatus | undefined
  /** The gateways that could hold its virtual IP. */
  readonly able: readonly NodeId[]
  /** The nodes that get no answer from its virtual IP. */
  readonly unanswered?: readonly NodeId[]
  /** The addresses of its gateways, if the owner has chosen to publish on those. */
  readonly own?: readonly string[] | undefined
  readonly names: readonly [string, string]
  readonly isStopped: boolean
  /** A problem with its loopback ports on the responding node. */
  readonly localProblem: string | undefined
}

export function describePublication(publication: Publication, found: Found): Published {
  const { vm, ports, isLeased, outgoing } = publication
  const { holder, status, able, names } = found
  const address = status?.address
  const virtualIp = publication.address ?? found.dhcp?.lease?.address
  // Names of mDNS are not announced from a gateway's own address if that is public.
  const name = found.own && address && isPublicAddress(address) ? address : names[0]
  const host = status?.whyPorts ? name : virtualIp
  const hosts = address === undefined ? [] : [...new Set([address, ...(found.own ?? []), name])]
  const notes = notesOf(publication, found)
  const urls = ports
    .toSorted((one, other) => Number(isLocal(other)) - Number(isLocal(one)))
    .flatMap((one) => {
      const closed = `${endpointOf(one.address ?? address ?? '', one)} `
      if (notes.some((note) => note.startsWith(closed))) return []
      return (one.address ? [one.address] : hosts).map((host) => urlOf(host, one))
    })
  return {
    vm,
    ...(address !== undefined && { address, holder }),
    ...(host && { host }),
    names: publication.address === undefined && !isLeased ? [] : [...names],
    ports: ports.map(formatPorts),
    ...(outgoing && { outgoing: [...outgoing] }),
    urls,
    standbys: able.filter((node) => node !== holder),
    notes,
  }
}

/** Drops the URLs that a VM with HTTPS names refuses, since an address is none of its names. */
export function byNameOnly(published: Published): Published {
  return { ...published, urls: published.urls.filter((url) => !/^https:\/\/[\d.]+$/.test(url)) }
}

/** Builds the status of the shared address from that of the name router. */
export function describeShared(
  plan: LanPlan,
  router: Publication,
  found: Found,
): Pick<Published, 'address' | 'holder' | 'standbys' | 'notes'> {
  const { holder, standbys, notes } = describePublication(router, found)
  const address = found.status?.address ?? router.address ?? found.dhcp?.lease?.address
  // The VM is not named, because the caller may have no role on it.
  if (httpOwnerOf(plan)) notes.push('a VM publishes its port 80, so names answer only on port 443')
  return { ...(address && { address }), ...(holder && { holder }), standbys, notes }
}

function notesOf(
  { vm, address: fixed, isLeased, ports, outgoing }: Publication,
  { status, dhcp, own, unanswered, isStopped, localProblem }: Found,
): string[] {
  const address = !own && (fixed ?? dhcp?.lease?.address ?? (isLeased && 'an address from DHCP'))
  const { stranger, problems = [] } = status ?? {}
  const whyPorts = !own && status?.whyPorts
  const again = vm === NAME_ROUTER ? 'deploy a project with HTTPS' : `publish ${vm}`
  const notes = [
    isStopped && `it is stopped: mycelium vm start ${vm}`,
    stranger && `${stranger} has ${address}: ${again} again, and it gets another address`,
    address && !stranger && !status?.address && `no gateway holds ${address} now`,
    silenceNote(status?.address, unanswered),
    own?.length === 0 && !status?.address && 'no gateway opens its ports now',
    own &&
      status?.address &&
      'each gateway opens its ports; connections end with that daemon, ' +
        'and the guest sees no client address',
    dhcp?.unansweredOn && !whyPorts && unansweredNote(dhcp),
    whyPorts && `that gateway cannot hold ${address}, as ${whyPorts}: it forwards its own ports`,
    whyPorts &&
      'so use the name; connections end with that daemon, and the guest sees no client address',
    whyPorts && outgoing && 'its shares are unreachable until a gateway can hold that address',
    ports.some(isLocal) && 'ports of 127.x are open on each gateway, for its own programs',
    ...problems.map(([of, problem]) => of === vm && problem),
    localProblem,
  ]
  return [...new Set(notes.filter((note) => typeof note === 'string'))]
}

function unansweredNote({ lease, unansweredOn }: DhcpStatus): string {
  const silence = `no DHCP server answers on ${unansweredOn}`
  if (lease === undefined) return toDo(silence, DHCP_REMEDY)
  if (lease.seconds === undefined) return `${silence}; ${lease.address} stays valid`
  const end = new Date(endOfDhcpLease(lease)).toISOString()
  return `${silence}; ${lease.address} is valid until ${end}`
}
