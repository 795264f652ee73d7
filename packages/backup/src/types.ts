import type { AbortOptions, BlockVolume, Clock, UnixMs } from '@mycelium/interface'
import type { PlaceLogin } from '@mycelium/places'

export interface RepositoryInit extends AbortOptions {
  /** Nothing else opens the backups. restic calls it the password. */
  readonly passphrase: string
  /**
   * The credentials of S3 or WebDAV, if the target is given as a URL.
   * @default none
   */
  readonly login?: PlaceLogin | undefined
  /**
   * The HTTP URL of a server of restic's REST protocol that has the repository. The target's URL
   * is then only its name in messages.
   * @default none
   */
  readonly restServer?: string | undefined
  /**
   * Whether opening waits for a target that is away, as all later calls do for 10 minutes.
   * @default false
   */
  readonly isKnownToWork?: boolean | undefined
  /**
   * The clock for the pauses between those attempts.
   * @default the system's
   */
  readonly clock?: Clock | undefined
}

export interface PruneInit extends RepositoryInit {
  /**
   * A directory in which restic keeps encrypted copies of index files and trees between runs.
   * @default no cache
   */
  readonly cacheFolder?: string | undefined
  /**
   * The most data that a prune copies to new packs before it deletes the old ones. Give it for a
   * target that has little room.
   * @default no limit
   */
  readonly repackBytesMax?: number | undefined
}

export interface RepairInit extends PruneInit {
  /** The `damagedPacks` of a check. */
  readonly packs: readonly string[]
}

export interface CheckOptions extends AbortOptions {
  /**
   * The number of parts into which the packs are divided. A pack always stays in its part.
   * @default 1
   */
  readonly parts?: number
  /**
   * The part whose packs are downloaded, counted from 0.
   * @default 0
   */
  readonly part?: number
}

export interface CheckResult {
  /** The bytes of the packs that were downloaded. */
  readonly readBytes: number
  /** One line for each of the first 100 faults, and one that counts the rest. */
  readonly damaged: readonly string[]
  /** The ids of all packs that were found missing or changed, for `repairRepository`. */
  readonly damagedPacks: readonly string[]
  /** The ids of backups that lack data or cannot be read. After a repair, that is all of them. */
  readonly damagedBackups: readonly string[]
}

/** An open repository. Calls may run concurrently, also from several machines. */
export interface Repository extends AsyncDisposable {
  /** The normalised URL of the target, which contains no secret. */
  readonly url: string
  /**
   * Backs up a volume, and sends only what the repository lacks. The volume must not change until
   * the call settles, so pass a snapshot of one that is in use. Errors of the volume pass through.
   *
   * @param name - 1 to 64 letters, digits, `.`, `_` and `-`. restic shows it as the host.
   */
  save(name: string, volume: BlockVolume, options?: SaveOptions): Promise<SaveResult>
  /**
   * Lists the backups, oldest first. `damaged` has the ids of those whose description cannot be
   * read. Snapshots that other programs have made are left out.
   */
  list(
    options?: AbortOptions,
  ): Promise<{ readonly backups: readonly BackupInfo[]; readonly damaged: readonly string[] }>
  /** Opens a backup. Reading takes no lock, so it needs no write access. */
  open(id: string, options?: AbortOptions): Promise<StoredBackup>
  /** Removes a backup if it exists. Its data takes space until `restic prune` runs. */
  remove(id: string, options?: AbortOptions): Promise<void>
  /**
   * Checks that the index has all data of each backup, and that each pack has its size, and
   * compares the packs of one part with their hashes. It takes the same lock as a backup, so it
   * rejects with `ERR_BACKUP_LOCKED` while a prune runs.
   */
  check(options?: CheckOptions): Promise<CheckResult>
  /** Removes the locks that are 30 minutes old, or whose process on this machine has ended. */
  removeStaleLocks(options?: UnlockOptions): Promise<void>
  /** Ends running backups and checks, as disposing does. Later calls give `ERR_BACKUP_TARGET`. */
  close(): Promise<void>
}

export interface UnlockOptions extends AbortOptions {
  /**
   * A machine whose work is known to have ended by a time. Its locks up to then are removed too.
   * @default none
   */
  readonly ended?: { readonly hostname: string; readonly time: UnixMs } | undefined
}

export interface BackupInfo {
  /** The id of the restic snapshot: 64 hexadecimal digits. */
  readonly id: string
  readonly name: string
  /** The moment that the backup shows. */
  readonly time: UnixMs
}

export interface ByteRange {
  readonly offset: number
  readonly length: number
}

export interface Progress {
  /** The part of the disk that is finished, including empty and unchanged parts. */
  readonly doneBytes: number
  readonly totalBytes: number
  /** The same without the parts that need no transfer. Backups, restores and `verify` have it. */
  readonly used?: Progress
}

export interface ReadOptions extends AbortOptions {
  readonly onProgress?: (progress: Progress) => void
}

export interface SaveOptions extends ReadOptions {
  /**
   * What may have changed since an earlier backup of the same name. Nothing else is read, so the
   * backup has old data wherever the ranges miss a change. If that backup is gone or damaged, all
   * stored data is read.
   * @default all stored data is read
   */
  readonly changed?: { readonly since: string; readonly ranges: Iterable<ByteRange> } | undefined
  /**
   * Any JSON value that a restore will need, such as the settings of a VM.
   * @default null
   */
  readonly manifest?: unknown
  /**
   * The moment that the volume shows.
   * @default now
   */
  readonly time?: UnixMs
  /**
   * The average upload rate. Each pack is still sent at full speed.
   * @default unlimited
   */
  readonly bytesPerSecondMax?: number
}

export interface SaveResult extends BackupInfo {
  /** The bytes that were read from the volume. */
  readonly readBytes: number
  /** The bytes of the uploaded packs, after compression. */
  readonly sentBytes: number
  /** The damaged files that this backup did without. Older backups may need them. */
  readonly damaged: readonly string[]
}

export interface RestoreOptions extends ReadOptions {
  /**
   * Whether to replace the content of a volume that has data, instead of refusing it.
   * @default false
   */
  readonly overwrite?: boolean
  /**
   * Whether to continue on a volume that an interrupted restore has left. What it has is read and
   * compared with the backup's hashes, and only the rest is downloaded. Other data is overwritten.
   * @default false
   */
  readonly resume?: boolean
}

/** A backup that can be read for as long as its repository is open. */
export interface StoredBackup extends BackupInfo {
  readonly sizeBytes: number
  readonly manifest: unknown
  /**
   * Writes the disk to the start of a volume that is at least as large, and flushes it. After a
   * rejection the volume holds a part of the disk, and must not be used.
   */
  restoreTo(volume: BlockVolume, options?: RestoreOptions): Promise<void>
  /**
   * Writes the first `fileBytes` of the disk to a new sparse file with mode 0600, which gets its
   * name only when it is complete and durable. The rest of the disk must be zeroes. Rejects with
   * `ERR_BACKUP_EXISTS` if the path is taken.
   */
  restoreToFile(path: string, fileBytes: number, options?: ReadOptions): Promise<void>
  /**
   * Returns the disk as a read-only volume with blocks of 4,096 bytes, which downloads only what is
   * read. Its reads reject with this package's errors, such as `ERR_BACKUP_DAMAGED`.
   */
  asVolume(): BlockVolume
  /** Downloads all of the disk and checks its hashes. Rejects with `ERR_BACKUP_DAMAGED`. */
  verify(options?: ReadOptions): Promise<void>
}

export interface FileEntry {
  /** A name that is not UTF-8, or has control characters, is escaped as in `caf\xe9`. */
  readonly name: string
  readonly kind: 'file' | 'directory' | 'link' | 'other'
  readonly sizeBytes: number
  /** The time of the last change to the content. */
  readonly time: UnixMs
}

export interface ExtractResult {
  /** The number of files and symbolic links. */
  readonly fileCount: number
  /** The sum of the files' sizes, including holes. Hard links count once. */
  readonly bytes: number
  /** The paths that were left out: devices, sockets, pipes, and those too long for Linux. */
  readonly skipped: string[]
}

/**
 * The files on a disk. Paths begin at its root, may have the escaped names of `list`, and never
 * lead through a symbolic link. Calls may run concurrently, and reject with `ERR_BACKUP_NO_PATH`,
 * `ERR_BACKUP_FILE_SYSTEM` or an error of the volume.
 */
export interface FileTree {
  /** Lists a directory, sorted by name. Anything else is listed as itself. */
  list(path: string, options?: AbortOptions): Promise<FileEntry[]>
  /**
   * Copies a file or a directory tree, like `cp -aT`. The copy appears complete or not at all.
   *
   * @param destination - the path of the copy. Its parent must exist. If it exists itself, the call
   *   rejects with `ERR_BACKUP_EXISTS`.
   */
  extract(path: string, destination: string, options?: ReadOptions): Promise<ExtractResult>
}
