/**
 * Virtual machines of a network, as components of a node.
 *
 * @packageDocumentation
 */
export { ADDRESSES_PREFIX, PROBE_PROTOCOL, THROWAWAY_OWNER, VMS_PREFIX } from './constants.ts'
export { VM_COMMANDS, VM_TTL_MS } from './component/commands.ts'
export { vmComponents } from './component/component.ts'
export { COST_COMMANDS } from './component/costs/commands.ts'
export type { GatewayOfNode, ServedGuest } from './component/gateway-of-node.ts'
export { type MadeImage, makeImage } from './component/images/made-images.ts'
export {
  type NamespaceRecord,
  NAMESPACES_PREFIX,
  namespaceStore,
  refuseUnknownNamespace,
} from '@mycelium/component/records'
export { type CountedVm, usageOf } from './core/quota.ts'
export type { Usage } from '@mycelium/component/core'
export { whyReserved } from './core/reserved-names.ts'
export { offeredDelay } from './component/offer/delay-reports.ts'
export { takesConnections } from './component/handlers/reach-vm.ts'
export { SCREEN_COMMANDS } from './component/screen/commands.ts'
export type { DiskContent } from './component/snapshots/create-from.ts'
export { type VmTemplate, vmTemplate } from './component/template.ts'
export type { VmDisks, VmsOfNode, VmSystems } from './component/vms-of-node.ts'
export { VMS_SERVICE } from './component/service.ts'
export {
  ChannelStream,
  checkGuestPath,
  connectAsGuest,
  gatewaySubnetOverlapping,
  LAN_COMMANDS,
  NETWORK_ADDRESS_SERVICE,
  type NetworkAddress,
  type NetworkAddressContext,
  placeOfAddress,
  vmSubnetsIn,
} from '@mycelium/lan'
export type { GuestPathResult } from '@mycelium/lan/core'

// Earlier releases used this name.
export {
  /** @deprecated Use `LAN_COMMANDS`. */
  LAN_COMMANDS as HOUSE_COMMANDS,
} from '@mycelium/lan'
