/** Lists the devices that a guest sees on its disk, and explains a missing root file system. */
import { viewOf } from '@mycelium/interface/bytes'
import { findMark, ISO_MARK, type Mark } from './marks.ts'
import { type ReadDisk, readPartitions } from './partitions.ts'
import { BY_OWN_LOADER, Refusal } from './refusal.ts'

export const WHOLE_DISK = '/dev/vda'
/** The maximum number of partitions listed in one error message. */
export const DEVICES_LISTED_MAX = 16

export interface Device {
  /** The device path in the guest. */
  readonly path: string
  readonly start: number
  readonly bytes: number
  /**
   * A description for users. It is `ext4` if a guest can mount it, which includes ext2 and ext3.
   */
  readonly content: string
  /**
   * True if an ext4 file system was copied while mounted, so some files exist only in its journal.
   */
  readonly isInUse: boolean
}

const SUPERBLOCK_AT = 1_024
const INCOMPATIBLE_RECOVER = 4
/** The number of bytes that covers all magic numbers. */
const HEAD_BYTES = 66_048
const CONTENTS: readonly Mark[] = [
  ['ext4', SUPERBLOCK_AT + 0x38, '\x53\xef'],
  ['XFS', 0, 'XFSB'],
  ['Btrfs', 0x1_0040, '_BHRfS_M'],
  ['LVM', 536, 'LVM2 001'],
  ['LUKS', 0, 'LUKS\xba\xbe'],
  ['SquashFS', 0, 'hsqs'],
  ['swap', 4_086, 'SWAPSPACE2'],
  ['NTFS', 3, 'NTFS    '],
  ['FAT', 54, 'FAT1'],
  ['FAT', 82, 'FAT32'],
  ISO_MARK,
]

/** @returns the whole disk, then its partitions */
export function readDevices(read: ReadDisk, diskBytes: number): readonly Device[] {
  const whole = { number: '', start: 0, bytes: diskBytes }
  return [whole, ...readPartitions(read)].map(({ number, start, bytes }) => {
    const head = read(start, HEAD_BYTES)
    const field = (at: number): number => viewOf(head).getUint32(SUPERBLOCK_AT + at, true)
    const found = findMark(head, CONTENTS) ?? 'no known file system'
    const neededBytes = found === 'ext4' ? field(0x04) * 2 ** (10 + field(0x18)) : 0
    const isCut = neededBytes > Math.min(bytes, diskBytes - start)
    return {
      ...{ path: `${WHOLE_DISK}${number}`, start, bytes },
      content: isCut ? `${found}, cut off` : found,
      isInUse: (field(0x60) & INCOMPATIBLE_RECOVER) !== 0,
    }
  })
}

/**
 * Explains why `root` is not an ext4 device.
 * @param devices - the result of {@link readDevices}
 */
export function noRootOn(root: string, devices: readonly Device[]): Refusal {
  const [whole, ...partitions] = devices
  const isThere = devices.some(({ path }) => path === root)
  const fault = isThere ? `it has no system on ${root}` : `it has no ${root}`
  const told = partitions.slice(0, DEVICES_LISTED_MAX).map(({ path, bytes, content }) => {
    return `${path} (${Math.ceil(bytes / 2 ** 20)} MiB, ${content})`
  })
  if (partitions.length > told.length) told.push(`${partitions.length - told.length} more`)
  const layout =
    told.length > 0
      ? `its partitions are ${told.join(', ')}`
      : `it has no partitions, and holds ${whole?.content}`
  const [best] = devices
    .filter(({ content }) => content === 'ext4')
    .toSorted((one, other) => other.bytes - one.bytes)
  if (best) return new Refusal(`${fault}; ${layout}`, { hint: { rootDevice: best.path } })
  return new Refusal(
    `${fault}; ${layout}; a system boots from ext4 with /sbin/init; ${BY_OWN_LOADER}`,
  )
}
