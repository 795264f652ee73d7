/**
 * A `BlockVolume` in local files, and tools that work on any `BlockVolume`.
 *
 * @packageDocumentation
 */
export { createByteAccess } from './byte-access.ts'
export type { ByteAccess } from './byte-access.ts'
export { VolumeFormatError, VolumeLockedError, VolumeNotFoundError } from './errors.ts'
export type { VolumeWriter } from './file-volume.ts'
export { findDamage } from './find-damage.ts'
export type { ImageLoan } from './image-loan.ts'
export { isImageTruncated, lendImage, openFileVolume } from './open-file-volume.ts'
export type { FileVolumeOptions } from './open-file-volume.ts'
