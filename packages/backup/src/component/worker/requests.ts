/**
 * The requests between a daemon and its backup worker. Both run the same program, so nothing here
 * is validated or has to last.
 */
import type { DiskRequest } from '@mycelium/storage/component'
import type {
  BackupInfo,
  ByteRange,
  CheckResult,
  Progress,
  SaveResult,
  UnlockOptions,
} from '../../types.ts'
import type { Access } from '../access.ts'
import type { StoreTunnel } from '../bridge-target.ts'

/** The descriptors of the worker: for the daemon's requests, and for its own. */
export const WORKER_FDS = { serves: 3, asks: 4 } as const

/** A transfer for which the daemon serves a disk, or only listens to the progress. */
interface Transfer {
  readonly transfer: number
}

/** The input and the result of each request to the worker. */
export interface WorkerRequests {
  /** The first request. With `create`, it rejects if the target has a repository. */
  open: [
    Access &
      Pick<Partial<StoreTunnel>, 'restServer'> & {
        readonly create: boolean
        readonly isKnownToWork?: boolean
        readonly cacheFolder: string
      },
    void,
  ]
  list: [object, { readonly backups: readonly BackupInfo[]; readonly damaged: readonly string[] }]
  describe: [{ readonly id: string }, { readonly sizeBytes: number; readonly manifest: unknown }]
  save: [
    Transfer & {
      readonly name: string
      readonly sizeBytes: number
      readonly manifest: unknown
      readonly time: number
      readonly bytesPerSecondMax: number
      readonly changed?:
        | { readonly since: string; readonly ranges: readonly ByteRange[] }
        | undefined
    },
    SaveResult,
  ]
  restore: [
    Transfer & { readonly id: string; readonly sizeBytes: number; readonly resume: boolean },
    void,
  ]
  restoreFile: [{ readonly id: string; readonly path: string; readonly fileBytes: number }, void]
  verify: [Transfer & { readonly id: string }, void]
  remove: [{ readonly id: string }, void]
  check: [{ readonly part: number; readonly parts: number }, CheckResult]
  unlock: [Pick<UnlockOptions, 'ended'>, void]
  prune: [{ readonly repackBytesMax?: number | undefined }, void]
  repair: [{ readonly packs: readonly string[] }, void]
}

/** A read of a backup's disk is the only request whose response has raw bytes. */
export interface ReadRequest {
  readonly type: 'read'
  readonly id: string
  readonly request: DiskRequest
}

/** A request of the worker. */
export type DaemonRequest = Transfer &
  ({ readonly request: DiskRequest } | { readonly progress: Progress })
