/**
 * Block volumes that are replicated across machines and survive the loss of any one.
 *
 * @packageDocumentation
 */
export { readBootId } from './embedded/boot-id.ts'
export { CHUNK_BYTES, chunksOf, groupChunks, readChunks, sumOfChunk } from './chunks.ts'
export type { OpenBlocks } from './replica/replica-folder.ts'
export type { DiskMap, Refusal } from './core/disk-history/disk-map.ts'
export type { DiskWrite } from './core/disk-history/disk-history.ts'
export type { Range } from './core/messages.ts'
export type { ScrubResult, WaitReason } from './core/owner/owner-state.ts'
export { placeCopies, placeCopies as placeReplicas } from './core/placement/placement.ts'
export type {
  DataClass,
  PlacementWish,
  PlacementWish as PlacementRequest,
  StorageCandidate,
  StorageTrust,
} from './core/placement/placement.ts'
export type {
  Behind,
  CopyRecord,
  CopyState,
  Renamed,
  VolumeRecord,
  VolumeSpec,
} from './core/record.ts'
export type { CopyRecord as ReplicaRecord, CopyState as ReplicaState } from './core/record.ts'
export type { DataPathChoice, LanesInit } from './data-path.ts'
export { createEmbeddedEngine } from './embedded/embedded-engine.ts'
export type { EmbeddedEngine, SnapshotEngine } from './embedded/embedded-engine.ts'
export type { EmbeddedEngineDeps, EmbeddedEngineInit } from './embedded/engine-config.ts'
export {
  StorageBusyError,
  StorageClosedError,
  StorageCopyError,
  StorageExistsError,
  StorageFormatError,
  StorageKeyError,
  StorageNoEngineError,
  StorageNoNativeError,
  StorageNotFoundError,
  StoragePlacementError,
  StorageSnapshotError,
  StorageWritesLostError,
} from './errors.ts'
export type { StorageVolume, StorageVolumeEvents } from './open-storage/held-volume.ts'
export type { EmbeddedEngineEvents } from './owner/owner-driver.ts'
export { RegionMarks } from './replica/region-marks.ts'
export type { MoveOptions, ReplicatedVolume } from './owner/replicated-volume.ts'
export type {
  ReplicaOptions,
  ReplicaSnapshots,
  SnapshotDisk,
  VolumeSnapshot,
} from './snapshots/types.ts'
export { openStorage } from './open-storage/storage.ts'
export type {
  NewVolume,
  Storage,
  StorageCluster,
  StorageOpenOptions,
  StorageOptions,
} from './open-storage/storage-types.ts'
export type {
  AcquireOptions,
  OpenOptions,
  VolumeAttachment,
  VolumeEngine,
  VolumeWrites,
} from './volume-engine.ts'
