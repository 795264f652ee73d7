/** Estimates the link between the hosts of a VM, from what they have published. */
import type { HostLink } from '../../core/placement/link-estimate.ts'
import type { GuestSize } from '../../core/memory/vm-memory.ts'
import { siteDelayOf } from '../../core/placement/vm-sites.ts'
import type { VmDefinition } from '../definition.ts'
import type { KnownHost } from './fit-hosts.ts'

/** The payload of TCP for each Mbit/s of Ethernet. */
const BYTES_PER_MBIT = 117_500
const ASSUMED_MBIT = 1_000
/** A host that is further away is not on this LAN, so its port says little about the link. */
const LAN_ROUND_TRIP_MS_MAX = 10

/** The field `siteDelay` of a VM or a plan. It is absent while all hosts are in one site. */
export function siteDelayField(
  { hosts, survive }: Pick<VmDefinition, 'hosts'> & GuestSize,
  known: readonly KnownHost[],
  active?: string,
): { siteDelay?: string } {
  const siteDelay = siteDelayOf({ survive, hosts: active ? [active, ...hosts] : hosts }, known)
  return siteDelay === undefined ? {} : { siteDelay }
}

/** The field `link` of a VM or a plan. It is absent unless memory is copied to a standby. */
export function linkField(
  { hosts, survive = 'memory' }: Pick<VmDefinition, 'hosts'> & GuestSize,
  known: readonly KnownHost[],
): { link?: HostLink } {
  if (survive !== 'memory' || hosts.length < 2) return {}
  const own = known.filter(({ node }) => hosts.includes(node))
  const measured = own
    .flatMap(({ links = [] }) => links)
    .filter((one) => one.hosts.toSorted().join() === hosts.toSorted().join())
    .map(({ bytesPerSecond }) => bytesPerSecond)
  // Guests that shared the link have each measured only a part of it.
  if (measured.length > 0)
    return { link: { bytesPerSecond: Math.max(...measured), source: 'measured' } }
  const ports = own.flatMap(({ portMbit, rttMs = 0 }) =>
    portMbit && rttMs < LAN_ROUND_TRIP_MS_MAX ? portMbit : [],
  )
  const isKnown = ports.length === hosts.length
  // The standbys share the port of the active host.
  const mbit = Math.min(...ports, isKnown ? Infinity : ASSUMED_MBIT) / (hosts.length - 1)
  return { link: { bytesPerSecond: mbit * BYTES_PER_MBIT, source: isKnown ? 'ports' : 'assumed' } }
}
