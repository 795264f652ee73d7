/** Finds out how a disk boots, from its partition table or its El Torito catalog. */
import { viewOf } from '@mycelium/interface/bytes'
import { readDevices } from './disk-devices.ts'
import { findMark, ISO_MARK } from './marks.ts'
import type { OwnLoader } from './own-loader.ts'
import { type ReadDisk, readPartitions, SECTOR_BYTES } from './partitions.ts'
import { Refusal } from './refusal.ts'

export interface FirmwareChoice {
  readonly firmware: OwnLoader['firmware']
  /** A clause that can follow "because". */
  readonly reason: string
}

const ISO_SECTOR_BYTES = 2_048
/** The most that a hybrid ISO has after its file system: padding, and a partition for UEFI. */
const ISO_TRAILER_BYTES_MAX = 268_435_456
const CATALOG_ENTRY_BYTES = 32
const PLATFORM = { bios: 0, uefi: 0xef } as const
/** The types of an EFI system partition in an MBR and in a GPT. */
const EFI_TYPES: readonly number[] = [0xef, 0xc1_2a_73_28]
/** The types of the GPT partitions in which GRUB and FreeBSD keep their loaders for BIOS. */
const BIOS_TYPES: readonly number[] = [0x21_68_61_48, 0x83_bd_6b_9d]
const BOOT_CODE_BYTES = 440
/** BIOS wins, because a loader for UEFI may rely on variables that stayed on the old machine. */
const BOTH: FirmwareChoice = { firmware: 'bios', reason: 'it has loaders for both BIOS and UEFI' }

/** @throws {Refusal} if the file ends before its file system or one of its partitions does */
export function findMedium(read: ReadDisk, fileBytes: number): OwnLoader['medium'] {
  const head = read(0, 17 * ISO_SECTOR_BYTES)
  const ends = readPartitions(read).map(({ start, bytes }) => start + bytes)
  const isoBytes = viewOf(head).getUint32(16 * ISO_SECTOR_BYTES + 80, true) * ISO_SECTOR_BYTES
  // A disk that an ISO was once written to keeps its mark, but has partitions far beyond it.
  const isIso =
    findMark(head, [ISO_MARK]) && ends.every((end) => end <= isoBytes + ISO_TRAILER_BYTES_MAX)
  const neededBytes = isIso ? isoBytes : Math.max(SECTOR_BYTES, ...ends)
  if (neededBytes > fileBytes) {
    throw new Refusal(`it is truncated: it has ${fileBytes} of at least ${neededBytes} bytes`)
  }
  return isIso ? 'cdrom' : 'disk'
}

/** @throws {Refusal} if it has no loader */
export function chooseForIso(read: ReadDisk): FirmwareChoice {
  const platforms = readPlatforms(read)
  const [hasBios, hasUefi] = [platforms.has(PLATFORM.bios), platforms.has(PLATFORM.uefi)]
  if (hasBios && hasUefi) return BOTH
  if (!hasBios && !hasUefi)
    throw new Refusal(
      'it is an ISO without a boot loader for a PC: for a second CD, give --boot uefi',
    )
  return { firmware: hasBios ? 'bios' : 'uefi', reason: 'its boot catalog has no other loader' }
}

/** @throws {Refusal} if the ISO has a loader only for the other firmware */
export function checkIsoFirmware(read: ReadDisk, firmware: 'bios' | 'uefi'): void {
  const platforms = readPlatforms(read)
  const other = firmware === 'bios' ? 'uefi' : 'bios'
  if (platforms.has(PLATFORM[firmware]) || !platforms.has(PLATFORM[other])) return
  throw new Refusal(`it is an ISO that boots only by ${other.toUpperCase()}: give --boot ${other}`)
}

/** @returns undefined if it has no loader */
export function chooseForDisk(read: ReadDisk): FirmwareChoice | undefined {
  const first = read(0, SECTOR_BYTES)
  const hasCode =
    viewOf(first).getUint16(510) === 0x55aa && first.subarray(0, BOOT_CODE_BYTES).some(Boolean)
  const types = readPartitions(read).map(({ type }) => type)
  if (types.some((type) => EFI_TYPES.includes(type))) {
    // Code alone proves nothing here: Windows also writes it to disks that only UEFI can boot.
    if (hasCode && types.some((type) => BIOS_TYPES.includes(type))) return BOTH
    return { firmware: 'uefi', reason: 'it has an EFI system partition' }
  }
  if (!hasCode) return undefined
  return { firmware: 'bios', reason: 'it has boot code and no EFI system partition' }
}

/** Explains a disk without a loader, and suggests our kernel if that could boot it. */
export function noLoader(read: ReadDisk, diskBytes: number, format: string): Refusal {
  const reason = 'it has neither boot code nor an EFI system partition'
  const hasExt4 = readDevices(read, diskBytes).some(({ content }) => content === 'ext4')
  if (hasExt4 && (format === 'raw' || format === 'qcow2')) {
    return new Refusal(`${reason}, so it needs our kernel`, { hint: { format } })
  }
  return new Refusal(`${reason}: if it is a disk that boots, give --boot bios or --boot uefi`)
}

/** Returns the platforms that have a bootable entry (El Torito 1.0, section 2). */
function readPlatforms(read: ReadDisk): ReadonlySet<number | undefined> {
  const platforms = new Set<number | undefined>()
  const record = read(17 * ISO_SECTOR_BYTES, ISO_SECTOR_BYTES)
  if (!findMark(record, [['boot', 0, '\0CD001\x01EL TORITO']])) return platforms
  const catalog = read(viewOf(record).getUint32(0x47, true) * ISO_SECTOR_BYTES, ISO_SECTOR_BYTES)
  let platform = catalog[1]
  for (let at = CATALOG_ENTRY_BYTES; at < catalog.length; at += CATALOG_ENTRY_BYTES) {
    // The header of a section names the platform of the entries after it.
    if (catalog[at] === 0x90 || catalog[at] === 0x91) platform = catalog[at + 1]
    if (catalog[at] === 0x88) platforms.add(platform)
  }
  return platforms
}
