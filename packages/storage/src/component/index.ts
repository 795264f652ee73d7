/** The node component of this package. It needs the optional peer dependencies. */
export { type EngineName, ENGINES, VOLUME_COMMANDS, type VolumeView } from './commands.ts'
export { volumesComponent } from './component.ts'
export { CEPH_UNCHECKED } from './engines/ceph-provider.ts'
export type { CephProvider, CephRegistry, StorageCondition } from './engines/ceph-provider.ts'
export { CEPH_KEY, VOLUMES_PREFIX, ZONE_SERVICE } from './paths.ts'
export { parseSize, renderSize } from './sizes.ts'
export {
  keptSnapshots,
  type SnapshotEntry,
  type SnapshotList,
  type SnapshotReason,
  takenSnapshots,
} from '../core/snapshot-list.ts'
export {
  findSnapshot,
  newSnapshotId,
  withNewSnapshot,
  withoutSnapshot,
  withTakenSnapshot,
} from './snapshots/entries.ts'
export {
  createRemoteDisk,
  type DiskRequest,
  diskRequest,
  performDiskRequest,
  type RemoteDiskInit,
} from './snapshots/remote-disk.ts'
export {
  snapshotId,
  snapshotListFields,
  snapshotName,
  type SnapshotView,
  snapshotView,
} from './definitions/snapshot-schemas.ts'
export type {
  FillDisk,
  NewSnapshot,
  OpenSnapshot,
  Resumption,
  Snapshots,
} from './snapshot-types.ts'
export type {
  AttachOptions,
  NewVolume,
  UsedVolume,
  VolumeChange,
  Volumes,
  VolumesOfNode,
} from './volumes.ts'
export { VOLUMES_SERVICE } from './service.ts'
