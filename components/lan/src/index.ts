/**
 * Gateways, virtual IPs and the network's own address on the LAN, as parts of a node.
 *
 * @packageDocumentation
 */
export { placeOfAddress } from './component/gateway/address-place.ts'
export { lanDevices } from './component/devices/component.ts'
export { edge } from './component/edge/component.ts'
export { ChannelStream } from './component/gateway/channel-stream.ts'
export { checkPrivate } from './component/gateway/check-private.ts'
export { CONNECT_COMMANDS } from './component/gateway/commands.ts'
export { takeDevGateway } from './component/gateway/dev-gateway.ts'
export { checkGatewayRoom, gatewayLimitFindings } from './component/gateway/gateway-limits.ts'
export {
  gatewaysIn,
  gatewaySubnetOverlapping,
  usableGateways,
  vmSubnetsIn,
} from './component/gateway/gateway-offers.ts'
export { checkGuestPath } from './component/gateway/guest-path.ts'
export { OwnGateway } from './component/gateway/own-gateway.ts'
export { PrivatePorts, VM_PORTS } from './component/gateway/private-ports.ts'
export type { ServedGuest } from './component/gateway/served-guest.ts'
export type { ServiceGateway } from './component/gateway/service-gateway.ts'
export { checkApart, checkWay } from './component/gateway/uplink.ts'
export { LAN_COMMANDS } from './component/lan/commands.ts'
export { lan } from './component/lan/component.ts'
export { networkAddress } from './component/network-address/component.ts'
export type { NetworkAddress, NetworkAddressContext } from './component/network-address/context.ts'
export { NETWORK_ADDRESS_SERVICE } from './component/network-address/service.ts'
export { POLL_INTERVAL_MS, SettlingLoop } from './component/settling-loop.ts'
export { lanMacOf } from './component/virtual-mac.ts'
export { vmName } from './component/vm-name.ts'
export type { VmsView } from './component/vms-view.ts'
