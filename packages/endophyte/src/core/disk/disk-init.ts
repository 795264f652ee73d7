/** The initial content of a disk. */
export interface DiskContent {
  /**
   * A raw image of what the guest sees.
   * @default zeroes
   */
  readonly imagePath?: string
  /** With `uefi`, its initial variables. They take the first MiB, which the guest does not see. */
  readonly variablesPath?: string
}

/** A replicated virtio disk, /dev/vda in the guest. Each host keeps its copy in a directory. */
export interface DiskInit extends DiskContent {
  /** The disk's own directory on this host. It is created with mode 0700 if it is missing. */
  readonly folder: string
  /** The size, a multiple of 4,096. It must be the same on all hosts. */
  readonly sizeBytes: number
  /**
   * The smaller sizes that the disk has had. A copy of such a size grows when it is opened. Any
   * other size is an error, because the copy may have been truncated.
   * @default []
   */
  readonly earlierSizes?: readonly number[]
  /**
   * If true, a standby does not overwrite a copy that may be newer than the guest's disk because
   * the lease store was restored. It ends instead, and renames the directory to `FOLDER.EPOCH`.
   * @default false
   */
  readonly setsAsideNewer?: boolean
  /**
   * Returns the stored format for this host's next snapshot. Format 1 makes small writes much
   * slower, but version 0.2.0 cannot open a copy while it has a snapshot of format 2.
   * @default () => 2
   */
  readonly snapshotFormat?: () => 1 | 2
}
