/** The exports that code without I/O may import. */
export { GATEWAY_SERVICE, LAN_MACS_PREFIX, VM_TTL_MS, VMS_PREFIX } from './constants.ts'
export type { GuestPathResult } from './core/guest-path-result.ts'
export { isOverlapping, isSameNetwork, parseIpv4Interface } from './core/ipv4.ts'
export { internalZoneOf, localNamesOf } from './core/mdns.ts'
export { answerWith, type NameQuery, type Resolver } from './core/name-table.ts'
export { hostOf, macOf, type NetworkedVm, usedBy } from './core/networked-vm.ts'
export type { UsedByVms } from './core/vm-gateways.ts'
export {
  type GatewayOffer,
  GATEWAYS_MAX,
  planVmNetwork,
  type VmNetworkPlan,
} from './core/plan-vm-network.ts'
