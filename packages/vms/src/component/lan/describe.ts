/** Builds the status of a published VM. */
import { endOfDhcpLease } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { endpointOf, type LanPlan, NAME_ROUTER, type Publication } from '../../core/lan/plan.ts'
import { formatPorts, isLocal, urlOf } from '../../core/lan/ports.ts'
import { httpOwnerOf } from '../../core/lan/routes.ts'
import type { Published } from './commands.ts'
import type { DhcpStatus, VirtualIpStatus } from './gateway-state.ts'

/** What to do if no DHCP server answers. */
export const DHCP_REMEDY =
  'check the router, or reserve addresses of your LAN and deploy or publish again, ' +
  'for example: mycelium lan range 192.168.1.240-249'

export interface Found {
  /** The DHCP state, whose lease is absent if it has ended. It is known even without a holder. */
  readonly dhcp?: DhcpStatus | undefined
  readonly holder?: NodeId | undefined
  readonly status?: VirtualIpStatus | undefined
  /** The gateways that could hold its virtual IP. */
  readonly able: readonly NodeId[]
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
  const host = status?.whyPorts ? names[0] : virtualIp
  const hosts = address === undefined ? [] : [address, names[0]]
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
  { status, dhcp, isStopped, localProblem }: Found,
): string[] {
  const address = fixed ?? dhcp?.lease?.address ?? (isLeased && 'an address from DHCP')
  const { stranger, whyPorts, problems = [] } = status ?? {}
  const again = vm === NAME_ROUTER ? 'deploy a project with HTTPS' : `publish ${vm}`
  const notes = [
    isStopped && `it is stopped: mycelium vm start ${vm}`,
    stranger && `${stranger} has ${address}: ${again} again, and it gets another address`,
    address && !stranger && !status?.address && `no gateway holds ${address} now`,
    dhcp?.unansweredOn && !whyPorts && unansweredNote(dhcp),
    whyPorts && `that gateway cannot hold ${address}, as ${whyPorts}: it forwards its own ports`,
    whyPorts &&
      'so use the name; connections end with that daemon, and the guest sees no client address',
    whyPorts && outgoing && 'its shares are unreachable until a gateway can hold that address',
    ports.some(isLocal) && 'ports of 127.x are open on each gateway, for its own programs',
    ...problems.map(([of, problem]) => of === vm && problem),
    localProblem,
  ]
  return notes.filter((note) => typeof note === 'string')
}

function unansweredNote({ lease, unansweredOn }: DhcpStatus): string {
  const silence = `no DHCP server answers on ${unansweredOn}`
  if (lease === undefined) return `${silence}. To do: ${DHCP_REMEDY}`
  if (lease.seconds === undefined) return `${silence}; ${lease.address} stays valid`
  const end = new Date(endOfDhcpLease(lease)).toISOString()
  return `${silence}; ${lease.address} is valid until ${end}`
}
