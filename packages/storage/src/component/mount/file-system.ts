import { open } from 'node:fs/promises'
import { run } from './programs.ts'

/** Only a file system with this label is checked and grown. Any other is left to its creator. */
const LABEL = 'mycelium'
/** Below this size, `mkfs.ext4` omits the journal. */
export const FILE_SYSTEM_BYTES_MIN = 8 * 2 ** 20
/**
 * The smallest growth worth a resize. ext4 does not use a last block group that is too small for
 * its tables.
 */
const SLACK_BYTES = 8 * 2 ** 20
/** The superblock's layout, from the kernel's Documentation/filesystems/ext4. */
const SUPER = { at: 1_024, bytes: 1_024, blocks: 0x4, logBlock: 0x18, magic: 0x38, label: 0x78 }
const MAGIC = 0xef53
/** The exit code with which `e2fsck` says that it corrected the errors it found. */
const EXIT_CORRECTED = 1

export type Preparation = 'made' | 'grown' | 'kept' | 'foreign'

/** Formats a blank volume, or checks and grows a file system that this function created. */
export async function prepareFileSystem(
  disk: string,
  { isBlank, sizeBytes }: { readonly isBlank?: boolean | undefined; readonly sizeBytes: number },
): Promise<Preparation> {
  if (isBlank === true) {
    const extended = 'nodiscard,lazy_journal_init=1,root_owner'
    await run('mkfs.ext4', ['-q', '-b', '4096', '-m', '0', '-L', LABEL, '-E', extended, disk])
    return 'made'
  }
  const ownBytes = await sizeOfOwn(disk)
  if (ownBytes === undefined) return 'foreign'
  if (sizeBytes - ownBytes < SLACK_BYTES) {
    // fuse2fs writes no journal, so a crash needs e2fsck. On a clean file system it exits at once.
    await run('e2fsck', ['-p', disk], EXIT_CORRECTED)
    return 'kept'
  }
  await run('e2fsck', ['-f', '-p', disk], EXIT_CORRECTED)
  await run('resize2fs', [disk])
  return 'grown'
}

async function sizeOfOwn(disk: string): Promise<number | undefined> {
  await using file = await open(disk)
  const { buffer } = await file.read(Buffer.alloc(SUPER.bytes), { position: SUPER.at })
  const isOwn =
    buffer.readUInt16LE(SUPER.magic) === MAGIC &&
    buffer.toString('latin1', SUPER.label).startsWith(`${LABEL}\0`)
  return isOwn
    ? buffer.readUInt32LE(SUPER.blocks) * 2 ** (10 + buffer.readUInt32LE(SUPER.logBlock))
    : undefined
}
