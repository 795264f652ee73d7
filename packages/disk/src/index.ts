/**
 * Atomic file writes, files and directories private to one user, and a directory lock. System
 * errors (a full disk, no permission) are passed through from Node.
 *
 * @packageDocumentation
 */
export { FolderSyncError, UnsafePathError } from './errors.ts'
export { LOCK_PURPOSE_BYTES_MAX, lockFolder } from './folder-lock.ts'
export type { FolderLockOptions } from './folder-lock.ts'
export { makeFolders } from './folders.ts'
export { listTree } from './list-tree.ts'
export { makePrivate } from './make-private.ts'
export { openPrivateFile, openPrivateFolder, readPrivateFile } from './private-file.ts'
export type { PrivateFileInit } from './private-file.ts'
export { readAll, writeAll } from './read-write.ts'
export { diskRefusalOf } from './refusal.ts'
export type { DiskRefusal } from './refusal.ts'
export {
  TEMPORARY_SUFFIX,
  createWholeFile,
  removeFile,
  removeUnfinished,
  replaceFile,
  syncFolder,
} from './whole-file.ts'
