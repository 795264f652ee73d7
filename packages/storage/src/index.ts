/**
 * Block volumes that are replicated across machines and survive the loss of any one.
 *
 * @packageDocumentation
 */
export { readBootId } from './boot-id.ts'
export { CHUNK_BYTES, chunksOf, groupChunks, readChunks, sumOfChunk } from './chunks.ts'
export type { OpenBlocks } from './copy-folder.ts'
export type { DiskMap, Refusal } from './core/disk-map.ts'
export type { DiskWrite } from './core/disk-write.ts'
export type { Range } from './core/messages.ts'
export type { ScrubResult, WaitReason } from './core/owner-state.ts'
export { placeCopies, placeCopies as placeReplicas } from './core/placement.ts'
export type {
  DataClass,
  PlacementWish,
  PlacementWish as PlacementRequest,
  StorageCandidate,
  StorageTrust,
} from './core/placement.ts'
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
export { createEmbeddedEngine } from './embedded-engine.ts'
export type { EmbeddedEngine, SnapshotEngine } from './embedded-engine.ts'
export type { EmbeddedEngineDeps, EmbeddedEngineInit } from './engine-config.ts'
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
export type { StorageVolume, StorageVolumeEvents } from './held-volume.ts'
export type { EmbeddedEngineEvents } from './owner-driver.ts'
export { RegionMarks } from './region-marks.ts'
export type { MoveOptions, ReplicatedVolume } from './replicated-volume.ts'
export type {
  ReplicaOptions,
  ReplicaSnapshots,
  SnapshotDisk,
  VolumeSnapshot,
} from './snapshots/types.ts'
export { openStorage } from './storage.ts'
export type {
  NewVolume,
  Storage,
  StorageCluster,
  StorageOpenOptions,
  StorageOptions,
} from './storage-types.ts'
export type {
  AcquireOptions,
  OpenOptions,
  VolumeAttachment,
  VolumeEngine,
  VolumeWrites,
} from './volume-engine.ts'
