/**
 * Virtual machines of a network, as components of a node.
 *
 * @packageDocumentation
 */
export { ADDRESSES_PREFIX, PROBE_PROTOCOL, THROWAWAY_OWNER } from './constants.ts'
export { VM_COMMANDS } from './component/commands.ts'
export { vmComponents } from './component/component.ts'
export { COST_COMMANDS } from './component/costs/commands.ts'
export type { GatewayOfNode, ServedGuest } from './component/gateway-of-node.ts'
export { type MadeImage, makeImage } from './component/images/made-images.ts'
export { type CountedVm, usageOf } from './core/quota.ts'
export { whyReserved } from './core/reserved-names.ts'
export { offeredDelay } from './component/offer/delay-reports.ts'
export { takesConnections } from './component/handlers/reach-vm.ts'
export { SCREEN_COMMANDS } from './component/screen/commands.ts'
export { type VmTemplate, vmTemplate } from './component/template.ts'
export type { DiskContent, VmDisks, VmsOfNode, VmSystems } from './component/vms-of-node.ts'
export { VMS_SERVICE } from './component/service.ts'

// Earlier releases exported these names of other packages.
export {
  /** @deprecated Import it from `@mycelium/component/core`. */
  type Usage,
} from '@mycelium/component/core'
export {
  /** @deprecated Import it from `@mycelium/component/records`. */
  type NamespaceRecord,
  /** @deprecated Import it from `@mycelium/component/records`. */
  NAMESPACES_PREFIX,
  /** @deprecated Import it from `@mycelium/component/records`. */
  namespaceStore,
  /** @deprecated Import it from `@mycelium/component/records`. */
  refuseUnknownNamespace,
} from '@mycelium/component/records'
export {
  /** @deprecated Import it from `@mycelium/lan`. */
  ChannelStream,
  /** @deprecated Import it from `@mycelium/lan`. */
  checkGuestPath,
  /** @deprecated Import it from `@mycelium/lan`. */
  gatewaySubnetOverlapping,
  /** @deprecated Import it from `@mycelium/lan`. */
  LAN_COMMANDS,
  /** @deprecated Use `LAN_COMMANDS` of `@mycelium/lan`. */
  LAN_COMMANDS as HOUSE_COMMANDS,
  /** @deprecated Import it from `@mycelium/lan`. */
  NETWORK_ADDRESS_SERVICE,
  /** @deprecated Import it from `@mycelium/lan`. */
  type NetworkAddress,
  /** @deprecated Import it from `@mycelium/lan`. */
  type NetworkAddressContext,
  /** @deprecated Import it from `@mycelium/lan`. */
  placeOfAddress,
  /** @deprecated Import it from `@mycelium/lan`. */
  vmSubnetsIn,
} from '@mycelium/lan'
export {
  /** @deprecated Import it from `@mycelium/lan/core`. */
  type GuestPathResult,
  /** @deprecated Import it from `@mycelium/lan/core`. */
  VM_TTL_MS,
  /** @deprecated Import it from `@mycelium/lan/core`. */
  VMS_PREFIX,
} from '@mycelium/lan/core'
