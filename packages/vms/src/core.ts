/** The exports that code without I/O may import. */
export { largestGuest } from './core/vm-memory.ts'
export { serviceStateOf, type VmProtection } from './core/service-state.ts'
export { internalZoneOf, localNamesOf } from '@mycelium/lan/core'
export { answerWith, type NameQuery, type Resolver } from '@mycelium/lan/core'
export { isOverlapping } from '@mycelium/lan/core'
export type { GuestPathResult } from '@mycelium/lan/core'
