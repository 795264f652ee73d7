/**
 * Networking for VMs that survive the failure of their host. A gateway sits between the VMs and the
 * outside. It holds output that a failover could undo, and replays input that the guest may have
 * missed to the host that takes over, so that open connections continue.
 *
 * @packageDocumentation
 */
import type { Defaulted } from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { withClock } from '@mycelium/interface/system'
import { ChannelVmPort } from './channel-vm-port.ts'
import type { Gateway, GatewayDeps, GatewayInit } from './gateway-types.ts'
import { SegmentGateway } from './gateway.ts'
import type { GatewaysVmPort, VmPortDeps, VmPortInit } from './vm-port-types.ts'

export { openTap, type Segment, type Tap, type TapInit } from './tap.ts'
export { type FixedMacSegment, withFixedMac } from './fixed-mac.ts'
export { batchOf, type FrameBatch, framesIn, readBatch, selectFrames } from './core/frame-batch.ts'
export { type End, type Packet, seal as sealFrame } from './core/packet.ts'
export type { GatewayPortStats } from './core/gateway-port.ts'
export { answerGuest, type GuestNetwork } from './core/guest-services.ts'
export type { RateLimit } from '@mycelium/interface'
export { type Vlan, type VlanMember, VlanSwitch } from './core/vlan-switch.ts'
export { hasPasst, openPasst } from './passt.ts'
export { probeAsGuest, type ProbeDeps, type ProbeFailure, type ProbeInit } from './probe-guest.ts'
export {
  type AdmittedSocket,
  type Confinement,
  Firewall,
  type FirewallInit,
  type OpenPort,
  PRIVATE_SUBNETS,
} from './core/firewall.ts'
export { type EgressInit, withEgress } from './egress.ts'
export type {
  LeadPort,
  PasstLine,
  PasstDeps,
  PasstGuest,
  PasstInit,
  PasstSegment,
  PasstWay,
} from './passt-types.ts'
export type { ClaimState } from './core/address-claim.ts'
export type { LanLink } from './core/neighbours.ts'
export type { PublishedPort } from './core/nat.ts'
export type { OutgoingRoute } from './core/outgoing-routes.ts'
export { type VirtualIp, type VirtualIpInit, whyNoVirtualIp } from './virtual-ip.ts'
export {
  type VirtualIpSegment,
  type SplicingSegment,
  withVirtualIps,
} from './virtual-ip-segment.ts'
export { LAN_DEVICE_VLAN } from './core/lan-tag.ts'
export {
  type LanDevice,
  type LanDeviceInit,
  LanDevices,
  type LanDevicesDeps,
} from './lan-devices.ts'
export type { Splicing, SplicingInit } from './splicing.ts'
export type { SpliceStats } from './core/splice.ts'
export { HELLO_MS } from './core/splice-handshakes.ts'
export { localTest, type SplicedAddress, type SplicedGuest } from './core/splice-routes.ts'
export { SPLICE_BYTES, SPLICES_MAX } from './core/splice-table.ts'
export {
  HELLO_PIECES_MAX,
  readServerName,
  type Scheme,
  type ServerName,
} from './core/server-name.ts'
export { type HairpinSegment, withHairpin } from './hairpin-segment.ts'
export { type Redirect, type RedirectSegment, withRedirects } from './redirect-segment.ts'
export { DHCP_UNANSWERED_MS, type DhcpLease, endOfDhcpLease } from './core/dhcp-client.ts'
export {
  type DhcpVirtualIp,
  type DhcpVirtualIpDeps,
  type DhcpVirtualIpInit,
  openDhcpVirtualIp,
} from './dhcp-virtual-ip.ts'
export {
  type ListeningVirtualIp,
  type ListeningVirtualIpInit,
  openListeningVirtualIp,
  whyNoListeningVirtualIp,
} from './listening-virtual-ip.ts'
export { openRawVirtualIp, type RawVirtualIp, type RawVirtualIpInit } from './raw-virtual-ip.ts'
export { EDGE_PORTS } from './core/edge-filter.ts'
export {
  type EdgeForwarder,
  type EdgeForwarderDeps,
  openEdgeForwarder,
  removeEdgeRules,
} from './edge-forwarder.ts'
export {
  type EdgeClaim,
  EdgePath,
  type EdgePort,
  type EdgeUplink,
  type EdgeUser,
} from './edge-path.ts'
export type { TunnelTarget } from './core/tunnel-filter.ts'
export { type Tunnel, type TunnelInit, type TunnelSegment, withTunnel } from './tunnel-segment.ts'
export { connectAsGuest } from './guest-connection.ts'
export { PASST_GID, VMS_MAX } from './constants.ts'
export { type NameServiceInit, withNames } from './name-service.ts'
export { type ProxyArpSegment, withProxyArp } from './proxy-arp.ts'
export {
  AddonMissingError,
  GatewayMessageError,
  NoPortError,
  PasstMissingError,
  TapError,
} from './errors.ts'

export type { GatewaysVmPort, VmPortDeps, VmPortInit } from './vm-port-types.ts'
export type {
  Gateway,
  GatewayDeps,
  GatewayInit,
  GatewayTakeover,
  GatewayVm,
  GatewayVmStats,
} from './gateway-types.ts'

/**
 * Creates a gateway. Call `start` to begin serving.
 * @throws {RangeError} an address is malformed, a VM is listed twice, or there are too many VMs
 */
export function createGateway(deps: Defaulted<GatewayDeps>, init: GatewayInit): Gateway {
  checkFactory(
    'createGateway',
    [deps, { channels: 'object', segment: 'object' }],
    [init, { vms: 'array', mac: 'string?' }],
  )
  return new SegmentGateway(withClock(deps), init)
}

/**
 * Creates the host's end of a VM's network. It connects at once, and reconnects until it is
 * disposed of.
 *
 * @throws {RangeError} `init.gateways` is empty
 */
export function createVmPort(deps: Defaulted<VmPortDeps>, init: VmPortInit): GatewaysVmPort {
  checkFactory(
    'createVmPort',
    [deps, { channels: 'object' }],
    [init, { vm: 'string', gateways: 'array' }],
  )
  return new ChannelVmPort(withClock(deps), init)
}

// Earlier releases used these names.
export type {
  /** @deprecated Use `LanLink`. */
  LanLink as HouseLink,
} from './core/neighbours.ts'
export {
  /** @deprecated Use `EgressInit`. */
  type EgressInit as WayOutInit,
  /** @deprecated Use `withEgress`. */
  withEgress as withWayOut,
} from './egress.ts'
export {
  /** @deprecated Use `ProxyArpSegment`. */
  type ProxyArpSegment as StandInSegment,
  /** @deprecated Use `withProxyArp`. */
  withProxyArp as withStandIn,
} from './proxy-arp.ts'
export {
  /** @deprecated Use `VirtualIp`. */
  type VirtualIp as Door,
  /** @deprecated Use `VirtualIpInit`. */
  type VirtualIpInit as DoorInit,
  /** @deprecated Use `whyNoVirtualIp`. */
  whyNoVirtualIp as whyNoDoor,
} from './virtual-ip.ts'
export {
  /** @deprecated Use `VirtualIpSegment`. */
  type VirtualIpSegment as DoorSegment,
  /** @deprecated Use `withVirtualIps`. */
  withVirtualIps as withDoors,
} from './virtual-ip-segment.ts'
