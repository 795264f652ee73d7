export interface RegionInit {
  /** The size: a positive multiple of the machine's page size (usually 4,096), up to 2 TiB. */
  readonly bytes: number
  /**
   * The name shown in /proc/PID/maps.
   * @default 'mycelium-region'
   */
  readonly name?: string
}

/** A range of memory backed by its own memory file (memfd). */
export interface Region extends Disposable {
  readonly bytes: number
  /** The descriptor of the memory file. The region owns it. */
  readonly fd: number
  /** The memory itself. Detached (length 0) after {@link Region.close}. */
  readonly buffer: Uint8Array
  /** Hashes every page on another thread, giving 8 bytes little-endian per page. */
  hashPages(): Promise<Uint8Array>
  /** Frees the region. Its primary or standby must be stopped first. It is idempotent. */
  close(): void
}

export interface AdoptInit {
  /** A memory file, or any file that can be mapped shared. The caller still owns it. */
  readonly fd: number
  readonly bytes: number
  /** @default true */
  readonly writable?: boolean
}
