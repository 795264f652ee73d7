/** The block size of a file volume: one page, the unit that file systems and databases write. */
export const BLOCK_BYTES = 4_096

/** The number of blocks per region. Their checksums and the seal fill one page. */
export const REGION_BLOCKS = 1_023

/** The size of a region, just under 4 MiB. */
export const REGION_BYTES: number = REGION_BLOCKS * BLOCK_BYTES

/** The size of a region's checksums and seal. */
export const PAGE_BYTES: number = (REGION_BLOCKS + 1) * Uint32Array.BYTES_PER_ELEMENT

/**
 * The most regions whose checksums are cached: 16 MiB for 16 GiB of disk. With fewer, scattered
 * writes on a large disk wait more often for checksums to be saved.
 */
export const REGIONS_MAX = 4_096

/**
 * The most regions that one operation pins at a time: 64 MiB of disk. 256 operations then pin
 * {@link REGIONS_MAX}.
 */
export const SPAN_REGIONS_MAX = 16

/**
 * How long a region must go without writes before its checksums are saved. A longer time leaves
 * more data unverified after a crash. A shorter one marks an occasionally written region dirty more
 * often, at one flush each.
 */
export const QUIET_MS = 10_000

/** The most regions that one `extents` call examines: 4 GiB, about 10 ms if none is cached. */
export const EXTENT_REGIONS_MAX = 1_024

/** The most regions whose checksums `extents` reads at once: 1 MiB of them for 1 GiB of disk. */
export const PEEKED_REGIONS_MAX = 256

/** The shortest run worth punching a hole for, which costs as much as writing 1 MiB of zeroes. */
export const HOLE_BYTES_MIN: number = 2 ** 20

/**
 * The unit of a snapshot's tables, and of the changes that it reports. Smaller chunks would need
 * larger tables. A mask of 16 bits describes the blocks of one.
 */
export const CHUNK_BYTES: number = 64 * 1024

/** The number of chunks whose entries fill one page of a snapshot's table. */
export const TABLE_PAGE_CHUNKS = 1_024

/** The part of a volume that one page of that table describes: 64 MiB. */
export const TABLE_PAGE_BYTES: number = TABLE_PAGE_CHUNKS * CHUNK_BYTES

/** The most chunks that are saved with one pair of flushes: 16 MiB. */
export const SAVED_CHUNKS_MAX = 256

/** The most snapshots of a volume. Each has four open files, and slows reads of the older ones. */
export const SNAPSHOTS_MAX = 64
