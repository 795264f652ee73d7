/**
 * The size of the pieces into which a disk is split. Larger blobs send more for a small change, and
 * smaller ones lengthen the list that each backup stores.
 */
export const BLOB_BYTES: number = 512 * 1024
/** The number of empty pieces that one blob of zeroes stands for: 8 MiB, restic's largest blob. */
export const ZERO_RUN_BLOBS = 16
/** The block size of the volumes that this package returns, and of the ext4 that it reads. */
export const BLOCK_BYTES = 4_096
/** The largest disk, which is that of a replicated volume. */
export const DISK_BYTES_MAX: number = 4 * 2 ** 40
/** The largest manifest, as JSON. It is stored as one blob. */
export const MANIFEST_BYTES_MAX: number = 8 * 2 ** 20

/** The size at which a pack is uploaded. It is restic's default. */
export const PACK_BYTES: number = 16 * 2 ** 20
/** The number of blobs at which a pack is uploaded, however well they compress. */
export const PACK_BLOBS_MAX = 4_096
/** The number of blobs at which an index file is written. restic keeps those below 8 MiB. */
export const INDEX_BLOBS_MAX = 32_768
/** The interval of index files, and so the most upload time that a killed backup loses. */
export const INDEX_INTERVAL_MS = 60_000

/** The interval at which a lock is renewed. */
export const LOCK_RENEWAL_MS = 300_000
/** The age at which a lock counts as that of a dead run, as in restic. */
export const LOCK_STALE_MS = 1_800_000
/** How long the target gets to show a competing lock. restic waits as long. */
export const LOCK_SETTLE_MS = 200
/** How long a backup that has ended may take to index its packs, and to remove its lock. */
export const CLEANUP_MS_MAX = 10_000

/** The number of downloads in flight, which hides the latency of a distant target. */
export const DOWNLOADS_MAX = 4
/** The most key files that are tried, as in restic. Each takes a fraction of a second. */
export const KEYS_MAX = 20
/** The most faults that a check describes. */
export const FAULTS_MAX = 100

/** What the URL of a store in another network begins with, as in `bridge:parents/backups`. */
export const BRIDGE_SCHEME = 'bridge:'

/** The tag of the restic snapshots that this package writes. Its number is their format version. */
export const FORMAT_TAG = 'mycelium-disk-1'
