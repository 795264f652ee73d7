/**
 * Incremental, encrypted backups of block volumes, in a repository that has restic's format.
 *
 * @packageDocumentation
 */
export { selectExpired } from './core/retention.ts'
export type { Dated, RetentionPolicy } from './core/retention.ts'
export {
  BackupDamagedError,
  BackupExistsError,
  BackupFileSystemError,
  BackupFormatError,
  BackupLockedError,
  BackupNoPathError,
  BackupNoResticError,
  BackupNotFoundError,
  BackupPassphraseError,
  BackupResticError,
  BackupTargetError,
} from './errors.ts'
export { openExt4 } from './ext4/file-tree.ts'
export { pruneRepository, repairRepository } from './maintenance.ts'
export { bytesAsVolume, openFileAsVolume } from './read-only-volume.ts'
export { createRepository, openRepository } from './repository.ts'
export type {
  BackupInfo,
  ByteRange,
  CheckOptions,
  CheckResult,
  ExtractResult,
  FileEntry,
  FileTree,
  Progress,
  PruneInit,
  ReadOptions,
  RepairInit,
  Repository,
  RepositoryInit,
  RestoreOptions,
  SaveOptions,
  SaveResult,
  StoredBackup,
  UnlockOptions,
} from './types.ts'
