/**
 * Reads what a VMDK says about other files (VMware's Virtual Disk Format 5.0). The converter would
 * open any path in a descriptor, so it only ever gets one that is written here.
 */
import { viewOf } from '@mycelium/interface/bytes'
import { findMark, textOf } from './marks.ts'
import { SECTOR_BYTES } from './partitions.ts'
import { quoted, Refusal } from './refusal.ts'

/** The most extents of one disk. The largest disk has 513 when it is split at 2 GB. */
export const EXTENTS_MAX = 600
/** QEMU looks for the name of a parent in the 20 sectors after the header. */
const EMBEDDED_END = 21 * SECTOR_BYTES
const MERGE = 'if you trust it, merge it by qemu-img convert -O qcow2 FILE disk.qcow2'

export interface Extent {
  /** The name of a file beside the descriptor. */
  readonly name: string
  readonly sectors: number
  /** The first sector of a flat extent in its file. A sparse extent has none. */
  readonly offset?: number
}

export function isDescriptor(head: Uint8Array): boolean {
  return /^\s*# ?Disk ?Descriptor ?File/i.test(textOf(head.subarray(0, SECTOR_BYTES)))
}

/** @throws {Refusal} if the disk needs anything but .vmdk files in the descriptor's directory */
export function readExtents(descriptor: Uint8Array): readonly Extent[] {
  const text = textOf(descriptor)
  checkNoParent(text)
  const lines = text
    .split(/[\r\n\0]/)
    .map((line) => line.trim())
    .filter((line) => /^(?:RW|RDONLY|NOACCESS)\s/i.test(line))
  if (lines.length === 0 || lines.length > EXTENTS_MAX) {
    throw new Refusal(`it has ${lines.length} extents, and 1 to ${EXTENTS_MAX} are possible`)
  }
  return lines.map((line) => {
    const pattern = /^\w+\s+(\d{1,12})\s+(?:(FLAT|VMFS)|SPARSE)\s+"([^"]+)"(?:\s+(\d{1,12}))?$/i
    const [, sectors, flat, name, offset = 0] = pattern.exec(line) ?? []
    if (name === undefined) throw new Refusal(`its extent ${quoted(line)} is unsupported: ${MERGE}`)
    if (!/^[^/\\]+\.vmdk$/i.test(name)) {
      throw new Refusal(`it refers to ${quoted(name)}, which is not a .vmdk beside it: ${MERGE}`)
    }
    return { name, sectors: Number(sectors), ...(flat && { offset: Number(offset) }) }
  })
}

export function writeDescriptor(extents: readonly Extent[]): string {
  const lines = extents.map(({ name, sectors, offset }) =>
    offset === undefined
      ? `RW ${sectors} SPARSE "${name}"`
      : `RW ${sectors} FLAT "${name}" ${offset}`,
  )
  return ['CID=1', 'parentCID=ffffffff', 'createType="monolithicFlat"', ...lines, ''].join('\n')
}

/** @throws {Refusal} if the file of an extent is too short or refers to other files */
export function checkExtent(extent: Extent, head: Uint8Array, fileBytes: number): void {
  if (extent.offset === undefined) readEmbedded(head)
  else if ((extent.offset + extent.sectors) * SECTOR_BYTES > fileBytes) {
    throw new Refusal(`its extent ${quoted(extent.name)} is truncated`)
  }
}

/** @throws {Refusal} unless a sparse or stream-optimized file holds a whole disk */
export function checkWholeVmdk(head: Uint8Array): void {
  if (readEmbedded(head).includes('createType')) return
  throw new Refusal('it is one extent of a VMDK: import the small .vmdk file that lists them all')
}

function readEmbedded(head: Uint8Array): string {
  const isSparse = head.length >= SECTOR_BYTES && findMark(head, [['vmdk', 0, 'KDMV']])
  // Without a capacity, the embedded descriptor counts as a list of other files.
  if (!isSparse || viewOf(head).getBigUint64(12, true) === 0n) {
    throw new Refusal(`it is not a VMDK that holds its own data: ${MERGE}`)
  }
  const text = new TextDecoder().decode(head.subarray(0, EMBEDDED_END))
  checkNoParent(text)
  return text
}

function checkNoParent(text: string): void {
  if (!/parentFileNameHint/i.test(text)) return
  throw new Refusal(`it is a snapshot that needs its parent disk: ${MERGE}`)
}
