/** A write to a disk, in whole blocks. */
export interface DiskWrite {
  readonly offset: number
  readonly length: number
  /** The data, or absent for zeroes. */
  readonly bytes?: Uint8Array
}
