/**
 * The parts from which another `VolumeEngine` is built, so that all engines have the same leases,
 * records, encryption and rollbacks.
 *
 * @packageDocumentation
 */
export { blockKeyOf } from './cipher.ts'
export { BLOCK_BYTES } from './constants.ts'
export type { Extent } from './core/messages.ts'
export type { Outcome } from './core/owner-state.ts'
export type { Operation } from './core/owner.ts'
export { encodeRecord } from './core/record.ts'
export { newRecordOf, refuseExisting } from './create-and-remove.ts'
export { attachByNbd, nbdAddressOf, socketNameOf } from './nbd-attachment.ts'
export { FLAGS, NbdLine, type NbdRequest } from './nbd-line.ts'
export { OwnedVolume, type OwnedVolumeInit, type VolumeDriver } from './replicated-volume.ts'
export { checkSnapshotId } from './snapshots/engine-snapshots.ts'
export {
  acquireUnchanged,
  checkLeaseName,
  giveUp,
  leaseNameOf,
  readAsHolder,
  recordIn,
} from './volume-leases.ts'
