import { open } from 'node:fs/promises'
import { run } from './programs.ts'

/** Only a file system with this label is checked and grown: any other is its maker's. */
const LABEL = 'mycelium'
/** Below, `mkfs.ext4` leaves the journal out. */
export const FILE_SYSTEM_BYTES_MIN = 8 * 2 ** 20
/** ext4 leaves a last group of blocks unused that is too small for its tables. */
const SLACK_BYTES = 8 * 2 ** 20
/** Of the superblock, by the kernel's Documentation/filesystems/ext4. */
const SUPER = { at: 1_024, bytes: 1_024, blocks: 0x4, logBlock: 0x18, magic: 0x38, label: 0x78 }
const MAGIC = 0xef53
/** Of `e2fsck`: it has mended what it found. */
const EXIT_MENDED = 1

export type Preparation = 'made' | 'grown' | 'kept' | 'foreign'

/** Makes a file system where there is nothing but zeroes, and grows one that it has made. */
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
    // fuse2fs writes no journal, so a crash leaves work for e2fsck. Else it ends at once.
    await run('e2fsck', ['-p', disk], EXIT_MENDED)
    return 'kept'
  }
  await run('e2fsck', ['-f', '-p', disk], EXIT_MENDED)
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
