/**
 * A `BlockVolume` in local files, its snapshots, and tools that work on any `BlockVolume`.
 *
 * @packageDocumentation
 */
export { createByteAccess } from './byte-access.ts'
export type { ByteAccess } from './byte-access.ts'
export { copyData, type CopyOptions } from './copy-data.ts'
export {
  SnapshotExistsError,
  SnapshotNotFoundError,
  VolumeFormatError,
  VolumeLockedError,
  VolumeNotFoundError,
} from './errors.ts'
export type { VolumeWriter } from './file-volume.ts'
export { findDamage } from './find-damage.ts'
export type { ImageLoan, ImageLoan as BorrowedImage, OldBlocks } from './image-loan.ts'
export { isImageTruncated, lendImage, openFileVolume } from './open-file-volume.ts'
export type { FileVolumeOptions } from './open-file-volume.ts'
export { openSnapshotVolume } from './snapshots/open-snapshot-volume.ts'
export type { SnapshotVolumeOptions } from './snapshots/open-snapshot-volume.ts'
export type { SnapshotInfo, SnapshotVolume } from './snapshots/types.ts'
