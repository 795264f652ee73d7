/**
 * The parts from which another `VolumeEngine` is built, so that all engines have the same leases,
 * records, encryption and rollbacks.
 *
 * @packageDocumentation
 */
export { blockKeyOf } from './cipher.ts'
export { BLOCK_BYTES } from './constants.ts'
export type { Extent } from './core/messages.ts'
export type { Outcome } from './core/owner/owner-state.ts'
export type { Operation } from './core/owner/owner.ts'
export { encodeRecord } from './core/record.ts'
export { newRecordOf, refuseExisting } from './leases/create-and-remove.ts'
export { attachByNbd, nbdAddressOf, socketNameOf } from './nbd/nbd-attachment.ts'
export { FLAGS, NbdLine, type NbdRequest } from './nbd/nbd-line.ts'
export { OwnedVolume, type OwnedVolumeInit, type VolumeDriver } from './owner/replicated-volume.ts'
export { checkSnapshotId } from './snapshots/engine-snapshots.ts'
export {
  acquireUnchanged,
  checkLeaseName,
  giveUp,
  leaseNameOf,
  readAsHolder,
  recordIn,
} from './leases/volume-leases.ts'
