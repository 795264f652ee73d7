/** Builds the status of the network's address. */
import type { NodeContext, SharedState } from '@mycelium/component'
import { endOfDhcpLease } from '@mycelium/gateway'
import type { LeaseView, NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { freeSlots, type OwnPlan } from '../../core/network-address.ts'
import { leaseNameOf, statusCodec, type VirtualIpStatus } from '../lan/gateway-state.ts'
import { type AddressKind, NETWORK_ADDRESS } from './store.ts'

export interface AddressStatus {
  readonly address?: string
  readonly holder?: NodeId
  /** Why there is no address or holder. */
  readonly lack?: string
  /** The remedy with which `lack` ends. */
  readonly remedy?: string
}

type Deps = Pick<NodeContext & SharedState, 'clock' | 'directory'>

interface Found {
  readonly plan: OwnPlan
  readonly slot: string | undefined
  readonly lease: Pick<LeaseView, 'holder' | 'record'> | undefined
}

const RESERVE = 'reserve more addresses with mycelium lan range ADDRESSES'

export function statusIn({ slot = '', lease }: Omit<Found, 'plan'>): VirtualIpStatus | undefined {
  return lease && statusCodec.decode(lease.record, leaseNameOf(slot))
}

/** Describes the address of a network that has a range or uses DHCP. */
export function describeAddress(
  deps: Deps,
  { plan, slot, lease }: Found,
  kind: AddressKind = NETWORK_ADDRESS,
): AddressStatus {
  const but = plan.avoided ? ` but ${plan.avoided}, which is in use too` : ''
  if (freeSlots(plan).length === 0)
    return lacking(`VMs have all addresses of the LAN range${but}`, RESERVE)
  const status = statusIn({ slot, lease })
  const leased = status?.dhcp?.lease
  const isValid = leased && deps.clock.unixMs() < endOfDhcpLease(leased)
  const address = slot === kind.dhcpSlot ? isValid && leased.address : slot
  if (address && lease?.holder && status?.address === address)
    return { address, holder: lease.holder }
  return { ...(address && { address }), ...lackOf(deps, status, kind) }
}

export function lacking(cause: string, remedy: string): AddressStatus {
  return { lack: toDo(cause, remedy), remedy }
}

function lackOf(
  { directory }: Deps,
  status: VirtualIpStatus | undefined,
  { noun, service }: AddressKind,
): AddressStatus {
  const reasons = directory
    .offersOf(service)
    .filter(({ isReached }) => isReached)
    .map(({ details }) => details?.['why']?.[0])
  if (reasons.length > 0 && !reasons.includes(undefined)) {
    const why = [...new Set(reasons)].join(', or ')
    const fix = 'run a full node as root, on a machine with Ethernet to that LAN'
    return lacking(`no full node can hold ${noun}, as ${why}`, fix)
  }
  if (status?.stranger) return lacking(`${status.stranger} has ${noun}`, RESERVE)
  if (status?.dhcp?.unansweredOn) {
    const fix =
      'check the router, and that the switch allows several MAC addresses per machine. ' +
      'Without DHCP, reserve addresses: mycelium lan range 192.168.1.240-249'
    return lacking(`no DHCP server answers on ${status.dhcp.unansweredOn}`, fix)
  }
  return lacking(`no full node holds ${noun} now`, 'wait, or check mycelium status')
}
