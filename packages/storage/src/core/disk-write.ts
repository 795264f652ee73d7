/** What was written to a disk, in whole blocks. */
export interface DiskWrite {
  readonly offset: number
  readonly length: number
  /** Absent: zeroes. */
  readonly bytes?: Uint8Array
}
