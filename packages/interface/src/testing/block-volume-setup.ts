import type { BlockVolume } from '../block-volume.ts'

/** The minimum volume size for {@link blockVolumeCases}: more extents than one call returns. */
export const VOLUME_BLOCKS_MIN = 8_256

/** The fixture of {@link blockVolumeCases}: a new volume, and ways to inject faults. */
export interface BlockVolumeSetup extends AsyncDisposable {
  /** A blank, writable volume of at least {@link VOLUME_BLOCKS_MIN} blocks. */
  readonly volume: BlockVolume
  /**
   * Simulates a power loss and reopens the volume, for the next writer or read-only. Data that was
   * not durable may be lost.
   */
  restart(init?: { readonly isReadOnly?: boolean }): Promise<BlockVolume>
  /** Starts a writer with a newer epoch, and resolves when `volume` can detect it. */
  fence(): Promise<void>
  /** Makes flushes fail, or work again. */
  setFlushFailing(isFailing: boolean): void
  /** Fills the storage, so that there is no space for a block that was never written. */
  fill(): void
  /** Flips one stored bit of the block at `offset`, which must have been written and flushed. */
  rot(offset: number): Promise<void>
}
