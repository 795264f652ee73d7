/**
 * The layout of a disk that a guest can either read as a block device, or map as an NVDIMM
 * (ADR 138). A header describes the same file system in both ways.
 */
import { viewOf } from '@mycelium/interface/bytes'
import { SECTOR_BYTES } from './partitions.ts'

/** Linux adds persistent memory in steps of this size. The file system begins after the first. */
export const MAPPED_STEP_BYTES = 2_097_152

const PAGE_BYTES = 4_096

/** Returns the first bytes of such a disk, whose size is a multiple of the step. */
export function mappedDiskHeader(diskBytes: number): Uint8Array {
  const header = new Uint8Array(2 * PAGE_BYTES)
  writePartitionTable(header.subarray(0, SECTOR_BYTES), diskBytes - MAPPED_STEP_BYTES)
  writeInfoBlock(header.subarray(PAGE_BYTES), diskBytes - MAPPED_STEP_BYTES)
  return header
}

/** Writes an MBR with one partition of the type Linux. */
function writePartitionTable(sector: Uint8Array, dataBytes: number): void {
  const [view, entry] = [viewOf(sector), 446]
  view.setUint8(entry + 4, 0x83)
  view.setUint32(entry + 8, MAPPED_STEP_BYTES / SECTOR_BYTES, true)
  view.setUint32(entry + 12, dataBytes / SECTOR_BYTES, true)
  view.setUint16(510, 0xaa55, true)
}

/** The offsets in `struct nd_pfn_sb`, version 1.2, in Linux's drivers/nvdimm/pfn.h. */
const INFO = { major: 52, minor: 54, dataOffset: 56, pages: 64, mode: 72, align: 84, sum: 4_088 }
/** In this mode the kernel keeps its page descriptors in RAM, and writes nothing to the device. */
const MODE_RAM = 1

/** Writes the block without which Linux does not let a file system map an NVDIMM's pages. */
function writeInfoBlock(block: Uint8Array, dataBytes: number): void {
  const view = viewOf(block)
  block.set(new TextEncoder().encode('NVDIMM_PFN_INFO'))
  view.setUint16(INFO.major, 1, true)
  view.setUint16(INFO.minor, 2, true)
  view.setBigUint64(INFO.dataOffset, BigInt(MAPPED_STEP_BYTES), true)
  view.setBigUint64(INFO.pages, BigInt(dataBytes / PAGE_BYTES), true)
  view.setUint32(INFO.mode, MODE_RAM, true)
  view.setUint32(INFO.align, MAPPED_STEP_BYTES, true)
  // The checksum is Fletcher's, with two sums of 32-bit words that wrap around.
  let [words, sums] = [0, 0]
  for (let at = 0; at < block.length; at += 4) {
    words = (words + view.getUint32(at, true)) >>> 0
    sums = (sums + words) >>> 0
  }
  view.setUint32(INFO.sum, words, true)
  view.setUint32(INFO.sum + 4, sums, true)
}
