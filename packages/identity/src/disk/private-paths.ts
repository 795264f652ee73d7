/** Wraps the private files and directories of `@mycelium/disk` to throw this package's error. */
import type { FileHandle } from 'node:fs/promises'
import * as disk from '@mycelium/disk'
import { IdentityUnsafePathError } from '../disk-errors.ts'

/** @throws {IdentityUnsafePathError} */
export function openPrivateFile(
  path: string,
  init?: disk.PrivateFileInit,
): Promise<FileHandle | undefined> {
  return disk.openPrivateFile(path, init).catch(throwAsOurs)
}

/** @throws {IdentityUnsafePathError} also if the file is larger than `bytesMax` */
export function readPrivateFile(path: string, bytesMax: number): Promise<Buffer | undefined> {
  return disk.readPrivateFile(path, bytesMax).catch(throwAsOurs)
}

/** @throws {IdentityUnsafePathError} */
export function openPrivateFolder(path: string): Promise<string> {
  return disk.openPrivateFolder(path).catch(throwAsOurs)
}

function throwAsOurs(error: unknown): never {
  if (!(error instanceof disk.UnsafePathError)) throw error
  throw new IdentityUnsafePathError(error.path, error.reason, { cause: error })
}
