/**
 * The `.internal` names of projects and VMs, and the private networks between projects.
 *
 * @packageDocumentation
 */
export { GuestStore } from './component/guests.ts'
export { attachment, type NetworksRecord, NetworkStore } from './component/store.ts'
