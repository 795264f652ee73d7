/** The checksum, alignment and identity that all files of a log share. */
import { crc32 } from 'node:zlib'
import type { Checksum, FrameFormat } from '../core/log-frames.ts'

/**
 * The CRC-32 of zlib. Measured with Node 24.21 on a Xeon (Firecracker guest), in MB/s for 100 B, 1
 * KB and 1 MiB: zlib 616, 2515, 3760; CRC-32C in JavaScript 1266, 851, 907 with eight bytes at a
 * time, and 165, 225, 184 with one. A frame is a batch of records, so long inputs matter most.
 */
export const checksum: Checksum = (bytes, seed) => crc32(bytes, seed)

/**
 * The frame alignment: one page, the unit that a file system writes, so that a write never touches
 * earlier durable data. A larger value wastes space on short frames. With a smaller one, a power
 * loss during a write could destroy the previous frame on a disk with larger sectors.
 */
export const ALIGNMENT = 4_096

/** The id and the secret salt of a log on disk. */
export interface DiskIdentity {
  /** The disk id, as 16 hex digits. */
  readonly diskId: string
  /** The 32-bit checksum seed. */
  readonly salt: number
}

export function formatOf({ salt }: DiskIdentity): FrameFormat {
  return { checksum, salt, alignment: ALIGNMENT }
}
