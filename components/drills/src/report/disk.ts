/** Measures a durable append, as a standby does for each checkpoint that has disk writes. */
import { randomBytes } from 'node:crypto'
import { constants } from 'node:fs'
import { open, realpath, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import type { Disk } from '../core/hardware-report.ts'
import { median } from '../demo/statistics.ts'

/** The measurement ends at this number of syncs, or after this time on a slow disk. */
const SYNCS = { max: 200, msMax: 3_000 } as const
const BLOCK_BYTES = 4_096
const FLAGS = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_DSYNC

/** The types of statfs(2), from linux/magic.h and OpenZFS. ext2 and ext3 have that of ext4. */
const FILE_SYSTEMS: ReadonlyMap<number, string> = new Map([
  [0xef_53, 'ext4'],
  [0x58_46_53_42, 'xfs'],
  [0x91_23_68_3e, 'btrfs'],
  [0x2f_c1_2f_c1, 'zfs'],
  [0xf2_f5_20_10, 'f2fs'],
  [0x01_02_19_94, 'tmpfs'],
  [0x79_4c_76_30, 'overlay'],
  [0x69_69, 'nfs'],
  [0x65_73_55_46, 'fuse'],
])

/** Finds the bus in a block device's path under /sys/devices. */
const BUS = /\/(nvme|mmc|usb|ata|virtio)(?:\d|_host|\/)/

/** Writes a file of at most 800 KiB into `folder`, which the caller removes. */
export async function measureDisk(folder: string, signal: AbortSignal): Promise<Disk> {
  await using file = await open(join(folder, 'syncs'), FLAGS, 0o600)
  const timesMs: number[] = []
  const endsAt = performance.now() + SYNCS.msMax
  do {
    signal.throwIfAborted()
    // A file system that compresses would not write zeros.
    const block = randomBytes(BLOCK_BYTES)
    const startedAt = performance.now()
    await file.write(block)
    timesMs.push(performance.now() - startedAt)
  } while (timesMs.length < SYNCS.max && performance.now() < endsAt)
  return {
    fileSystem: FILE_SYSTEMS.get((await statfs(folder)).type) ?? null,
    bus: await busOf(folder),
    syncs: timesMs.length,
    syncMsMedian: median(timesMs),
    syncMsMax: Math.max(...timesMs),
  }
}

/** Returns null for a file system that is not directly on one disk, as with LVM or btrfs. */
async function busOf(folder: string): Promise<string | null> {
  const { dev } = await stat(folder)
  // Linux has 12 bits of major number between the low and the high bits of the minor one.
  const [major, minor] = [(dev >>> 8) & 0xf_ff, (dev & 0xff) | ((dev >>> 12) & 0xf_ff_00)]
  const path = await realpath(`/sys/dev/block/${major}:${minor}`).catch(() => '')
  return BUS.exec(path)?.[1] ?? null
}
