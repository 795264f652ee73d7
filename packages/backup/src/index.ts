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
  BackupFormatError,
  BackupLockedError,
  BackupNotFoundError,
  BackupPassphraseError,
  BackupTargetError,
} from './errors.ts'
export { createRepository, openRepository } from './repository.ts'
export type {
  BackupInfo,
  ByteRange,
  Progress,
  ReadOptions,
  Repository,
  RepositoryInit,
  RestoreOptions,
  SaveOptions,
  SaveResult,
  StoredBackup,
} from './types.ts'
