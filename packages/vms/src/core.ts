/** The exports that code without I/O may import. */
export { largestGuest } from './core/vm-memory.ts'
export { serviceStateOf, type VmProtection } from './core/service-state.ts'
export { internalZoneOf, localNamesOf } from './core/lan/mdns.ts'
export { answerWith, type NameQuery, type Resolver } from './core/name-table.ts'
export { isOverlapping } from './core/ipv4.ts'
export type { GuestPathResult } from './core/guest-path-result.ts'
