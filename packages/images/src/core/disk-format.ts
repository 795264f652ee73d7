/** Detects and validates the format of a disk image from its first bytes. */
import { viewOf } from '@mycelium/interface/bytes'
import { findMark, ISO_MARK, isTar, isZip, type Mark, textOf } from './marks.ts'
import { SECTOR_BYTES } from './partitions.ts'
import { BY_OWN_LOADER, quoted, Refusal } from './refusal.ts'
import { checkWholeVmdk, isDescriptor } from './vmdk.ts'

/**
 * The number of bytes that these checks need: one qcow2 cluster, which must contain the header and
 * its extensions.
 */
export const DISK_HEAD_BYTES = 65_536

/** The magic numbers of formats other than raw. */
const MARKS: readonly Mark[] = [
  ['qcow2', 0, 'QFI\xfb'],
  ['vmdk', 0, 'KDMV'],
  ['vmdk', 0, 'COWD'],
  ['vmdk', 0, '# Disk DescriptorFile'],
  ['vhdx', 0, 'vhdxfile'],
  ['vhd', 0, 'conectix'],
  ['vdi', 0x40, '\x7f\x10\xda\xbe'],
  ['qed', 0, 'QED\0'],
  ['parallels', 0, 'WithoutFreeSpace'],
  ['parallels', 0, 'WithouFreSpacExt'],
]

/** The magic numbers of a raw disk: a partition table, or ext4 without one. */
const RAW_MARKS: readonly Mark[] = [
  ['raw', 510, '\x55\xaa'],
  ['raw', 1_080, '\x53\xef'],
]

/** The formats that `qemu-img` is given to read. */
const CONVERTED = ['qcow2', 'vmdk', 'vhdx', 'vhd', 'vdi'] as const
export type ConvertedFormat = (typeof CONVERTED)[number]

/** The names under which archives hold disks and appliances. */
export const DISK_NAME: RegExp =
  /\.(?:img|iso|ov[af]|qcow2|raw|vdi|vhdx?|vmdk)(?:\.(?:gz|xz|bz2|zst))?$/i
const VHD_TYPE = { at: 60, fixed: 2, dynamic: 3 } as const
const VDI_FIELD = { dataAt: 0x1_58, blockBytes: 0x1_78, usedBlocks: 0x1_84 } as const

/** Returns the format of a disk, or undefined if nothing shows that the file is one. */
export function diskFormatOf(head: Uint8Array): string | undefined {
  if (isDescriptor(head)) return 'vmdk'
  return findMark(head, [...MARKS, ...RAW_MARKS]) ?? (findMark(head, [ISO_MARK]) && 'raw')
}

/** Whether a file is a web page or an OVF, both of which people take for the disk itself. */
export function isMarkup(head: Uint8Array): boolean {
  return /^\s*<(?:\?xml|!doctype|html|(?:ovf:)?Envelope)/i.test(
    textOf(head.subarray(0, SECTOR_BYTES)),
  )
}

/**
 * Returns the format of a disk that is one file. {@link readQcow2Bytes} checks qcow2, and QEMU
 * itself refuses a VHDX or VDI that has a parent.
 *
 * @throws {Refusal} if it is unsupported, needs another file, or is truncated where QEMU misses it
 */
export function checkedFormatOf(head: Uint8Array, fileBytes: number): ConvertedFormat | 'raw' {
  if (isMarkup(head)) {
    if (!textOf(head).includes('Envelope')) throw new Refusal('it is a web page, not a disk')
    throw new Refusal(
      'it is an OVF without its disk: import the result of tar -cf vm.ova *.ovf *.vmdk',
    )
  }
  if (fileBytes < SECTOR_BYTES) throw new Refusal(`it has only ${fileBytes} bytes`)
  const found = findMark(head, MARKS)
  if (found === undefined) return 'raw'
  const format = CONVERTED.find((one) => one === found)
  if (!format)
    throw new Refusal(
      `its format is ${found}: convert it by qemu-img convert -O qcow2 FILE disk.qcow2`,
    )
  const view = viewOf(head)
  if (format === 'vmdk') checkWholeVmdk(head)
  if (format === 'vhd' && view.getUint32(VHD_TYPE.at) !== VHD_TYPE.dynamic) {
    throw new Refusal('it is a snapshot that needs its parent disk: merge them first')
  }
  if (format === 'vdi') {
    const field = (name: keyof typeof VDI_FIELD): number => view.getUint32(VDI_FIELD[name], true)
    if (field('dataAt') + field('usedBlocks') * field('blockBytes') > fileBytes)
      throw new Refusal('it is truncated')
  }
  return format
}

/** Whether the last sector of a file makes it a VHD of fixed size. */
export function isVhdFooter(sector: Uint8Array): boolean {
  return (
    findMark(sector, MARKS) === 'vhd' && viewOf(sector).getUint32(VHD_TYPE.at) === VHD_TYPE.fixed
  )
}

/**
 * Checks that a disk is raw, regardless of its name. A program that probes the format would follow
 * references in other formats, which can point to files of the host.
 *
 * @param head - the file's first {@link DISK_HEAD_BYTES}, or all of it
 * @throws {Refusal} if it has another format
 */
export function checkRawDisk(head: Uint8Array): void {
  const format = findMark(head, MARKS)
  if (format !== undefined) throw wrongFormat('raw disk', format)
}

/**
 * @param wanted - the expected kind of file, which this one is known not to be
 * @throws {Refusal} if it is a disk image, naming its format
 */
export function checkNoDisk(head: Uint8Array, wanted: string): void {
  const format = diskFormatOf(head)
  if (format !== undefined) throw wrongFormat(wanted, format)
}

function wrongFormat(wanted: string, format: string): Refusal {
  const reason = `it is not a ${wanted}: its format is ${format}`
  if (format === 'raw' || format === 'qcow2') return new Refusal(reason, { hint: { format } })
  return new Refusal(`${reason}: ${BY_OWN_LOADER}`)
}

/** @throws {Refusal} if the file is an archive, like an .ova or some cloud images */
export function checkNoArchive(head: Uint8Array): void {
  if (isZip(head)) throw new Refusal(`it is a zip archive: unpack it first, or, ${BY_OWN_LOADER}`)
  if (!isTar(head)) return
  throw new Refusal(
    `it is a tar archive, as an .ova is: take the disk out by tar -xf, or, ${BY_OWN_LOADER}`,
  )
}

const INCOMPATIBLE_DATA_FILE = 4n
const EXTENSION = { end: 0, dataFile: 0x44_41_54_41 } as const
const HEADER_BYTES = { 2: 72, 3: 104 } as const

/**
 * Validates the header of a qcow2 image (docs/interop/qcow2.txt in QEMU).
 *
 * @param head - the file's first {@link DISK_HEAD_BYTES}, or all of it
 * @returns the virtual size of the disk
 * @throws {Refusal} if it is not qcow2, or depends on other files
 */
export function readQcow2Bytes(head: Uint8Array): number {
  const view = new DataView(head.buffer, head.byteOffset, head.length)
  if (head.length < HEADER_BYTES[2] || view.getUint32(0) !== 0x51_46_49_fb) {
    if (findMark(head, MARKS) !== 'qcow2') checkNoDisk(head, 'qcow2 image')
    throw new Refusal('it is not a qcow2 image')
  }
  const version = view.getUint32(4)
  if (version !== 2 && version !== 3) throw new Refusal(`it is of qcow version ${version}`)
  if (head.length < HEADER_BYTES[version]) throw new Refusal('it is truncated')
  if (view.getBigUint64(8) !== 0n) {
    const name = head.subarray(Number(view.getBigUint64(8)), DISK_HEAD_BYTES)
    const text = new TextDecoder().decode(name.subarray(0, view.getUint32(16)))
    throw new Refusal(`it has a backing file, ${quoted(text)}`)
  }
  if (view.getUint32(32) !== 0) throw new Refusal('it is encrypted')
  const features = version === 3 ? view.getBigUint64(72) : 0n
  const extensions = version === 3 ? view.getUint32(100) : HEADER_BYTES[2]
  if ((features & INCOMPATIBLE_DATA_FILE) !== 0n || namesDataFile(view, extensions)) {
    throw new Refusal('its data is in another file')
  }
  const bytes = view.getBigUint64(24)
  if (bytes === 0n || bytes > Number.MAX_SAFE_INTEGER) {
    throw new Refusal(`it says that it has ${bytes} bytes`)
  }
  return Number(bytes)
}

function namesDataFile(view: DataView, start: number): boolean {
  for (let at = start; at + 8 <= view.byteLength;) {
    const type = view.getUint32(at)
    if (type === EXTENSION.end) return false
    if (type === EXTENSION.dataFile) return true
    at += 8 + Math.ceil(view.getUint32(at + 4) / 8) * 8
  }
  throw new Refusal('its header has no end')
}
