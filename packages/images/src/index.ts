/**
 * Images that VMs boot from: a kernel, an initramfs and a kernel command line.
 *
 * @packageDocumentation
 */
export { hostArchitecture } from './architecture.ts'
export {
  type ComposeGuest,
  findNewestComposePackages,
  prepareComposeGuest,
} from './compose/compose-guest.ts'
export {
  type DebianProgram,
  prepareDebianPackage,
  prepareDebianProgram,
  prepareWireGuardProgram,
} from './compose/debian-program.ts'
export { prepareComposeProgram } from './compose/compose-program.ts'
export { prepareComposeTree } from './compose/compose-tree.ts'
export type { ComposeGuestInit, NewestPackagesInit } from './compose/kept-packages.ts'
export { prepareAcmeScripts, prepareProxyArchive } from './compose/https-programs.ts'
export { type ContainerArchiveInit, prepareContainerArchive } from './compose/sample-archives.ts'
export { ENGINE_PORT, engineFingerprint } from './core/compose-guest.ts'
export type { GuestArchitecture } from './core/architecture.ts'
export { encodePath } from './core/file-name.ts'
export {
  type GuestNetwork,
  type GuestRestart,
  type GuestSettings,
  guestSettingArguments,
  networkKernelArguments,
} from './core/guest.ts'
export { type ImageReference, parseImageReference } from './core/image-reference.ts'
export {
  type GuestLoad,
  guestKernelArguments,
  type GuestTick,
  isGuestReady,
  parseGuestTick,
} from './core/load-guest.ts'
export type { ImportHint } from './core/refusal.ts'
export type { FilePiece } from './core/sparse-file.ts'
export { type SpecialType, type TarEntry, type TarPart, TarReader } from './core/tar.ts'
export {
  GuestImageError,
  ImageExistsError,
  ImageMissingError,
  ImagePullError,
  ImageRefusedError,
  NoCompilerError,
  type PullProblem,
  StoreClosedError,
  StoreDamagedError,
  StoreFullError,
  StoreLockedError,
} from './errors.ts'
export { probeApt } from './guest/apt.ts'
export { type FirmwareFiles, prepareFirmware } from './guest/firmware.ts'
export { prepareGuestImage } from './guest/load-guest.ts'
export type { GuestImage, GuestImageInit } from './guest/build-context.ts'
export { preparePostgresGuest } from './guest/postgres-guest.ts'
export { prepareRedisGuest } from './guest/redis-guest.ts'
export { listImageFolder } from './import/archive.ts'
export { listArchivedImages } from './import/archived-names.ts'
export type { DiskFormat } from './import/disk.ts'
export type {
  ContainerSource,
  DiskSource,
  ImageSource,
  KernelFiles,
  KernelSource,
} from './import/source.ts'
export type { ApplianceSize } from './core/ovf.ts'
export { isDiskFile, listDiskExtents } from './import/disk-files.ts'
export type { OwnLoaderSource } from './import/own-loader.ts'
export { copySparse, readSparse, type SparseChunks, writeSparse } from './import/sparse.ts'
export { type DiskFindings, measure as measureFile } from './import/workspace.ts'
export type { StoredFile } from './core/store-manifest.ts'
export { downloadFile, type DownloadInit } from './pull/download.ts'
export { type PulledImage, pullImage, type PullInit } from './pull/pull.ts'
export type { RegistryLogin } from './pull/repository.ts'
export {
  type BootImage,
  type ImageInfo,
  type ImageStore,
  type ImageStoreInit,
  openImageStore,
} from './store/store.ts'
export { type OwnLoader, ownLoaderArguments, ownLoaderOf } from './core/own-loader.ts'
