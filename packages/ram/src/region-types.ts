export interface RegionInit {
  /** A positive multiple of the machine's page size (4,096 on most), at most 2 TiB. */
  readonly bytes: number
  /** What /proc/PID/maps shows. @default 'mycelium-region' */
  readonly name?: string
}

/** A piece of memory in a memory file of its own (memfd). */
export interface Region extends Disposable {
  readonly bytes: number
  /** Descriptor of the memory file; it stays the region's. */
  readonly fd: number
  /** The memory itself. Detached (length 0) after {@link Region.close}. */
  readonly buffer: Uint8Array
  /** Hash of every page as it is now, 8 bytes little-endian each, computed on another thread. */
  hashPages(): Promise<Uint8Array>
  /** Idempotent. Whatever replicates the region must be stopped before. */
  close(): void
}

export interface AdoptInit {
  /** A memory file, or any file that can be mapped shared. The caller keeps it. */
  readonly fd: number
  readonly bytes: number
  /** @default true */
  readonly writable?: boolean
}
