/** The types of the fields of public arguments, which are checked at run time. */
import { ABORT_OPTIONS, type Shape } from '@mycelium/interface/arguments'
import type {
  CheckOptions,
  PruneInit,
  ReadOptions,
  RepositoryInit,
  RestoreOptions,
  SaveOptions,
  UnlockOptions,
} from './types.ts'

export const REPOSITORY_INIT: Shape<RepositoryInit> = {
  ...ABORT_OPTIONS,
  passphrase: 'string',
  login: 'object?',
  restServer: 'string?',
  isKnownToWork: 'boolean?',
  clock: 'object?',
}
export const PRUNE_INIT: Shape<PruneInit> = {
  ...REPOSITORY_INIT,
  cacheFolder: 'string?',
  repackBytesMax: 'number?',
}
export const READ_OPTIONS: Shape<ReadOptions> = { ...ABORT_OPTIONS, onProgress: 'function?' }
export const SAVE_OPTIONS: Shape<SaveOptions> = {
  ...READ_OPTIONS,
  changed: 'object?',
  manifest: 'any',
  time: 'number?',
  bytesPerSecondMax: 'number?',
}
export const RESTORE_OPTIONS: Shape<RestoreOptions> = {
  ...READ_OPTIONS,
  overwrite: 'boolean?',
  resume: 'boolean?',
}
export const CHECK_OPTIONS: Shape<CheckOptions> = {
  ...ABORT_OPTIONS,
  parts: 'number?',
  part: 'number?',
}
export const UNLOCK_OPTIONS: Shape<UnlockOptions> = { ...ABORT_OPTIONS, ended: 'object?' }
