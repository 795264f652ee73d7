import { createReadStream, createWriteStream } from 'node:fs'
import { rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { constants, createGzip } from 'node:zlib'
import { cpioEntries, cpioTrailer, cpioTree } from '../core/cpio.ts'
import { ext4Script } from '../core/ext4-script.ts'
import { encodePath } from '../core/file-name.ts'
import { type FolderNode, walkTree } from '../core/file-tree.ts'
import { guestEntries, type GuestParts } from '../core/guest.ts'
import { GuestImageError } from '../errors.ts'
import type { Container } from './container.ts'
import { checkRoom, runInstalled, systemSearchPath, type Workspace } from './workspace.ts'

/**
 * Writes a guest's initramfs.
 *
 * @param container - the root file system to include; omit it if the root is on a disk
 * @returns the path of the file
 */
export async function packGuest(
  workspace: Workspace,
  parts: GuestParts,
  container?: Pick<Container, 'root' | 'pathOf'>,
): Promise<string> {
  const path = join(workspace.folder, 'initrd.gz')
  const entries = guestEntries(parts)
  async function* records(): AsyncGenerator<Uint8Array> {
    yield* cpioEntries(entries.slice(0, -1))
    if (container) {
      for (const part of cpioTree(container.root, 'root', entries.length + 1)) {
        if (part instanceof Uint8Array) yield part
        else yield* createReadStream(container.pathOf(part.content)) as AsyncIterable<Uint8Array>
      }
    }
    yield* cpioEntries(entries.slice(-1))
    yield cpioTrailer()
  }
  // A guest reads it only once, so compressing three times faster is worth a tenth more size.
  const gzip = createGzip({ level: constants.Z_BEST_SPEED })
  const { signal } = workspace
  await pipeline(records(), gzip, createWriteStream(path), { ...(signal && { signal }) })
  return path
}

const BLOCK_BYTES = 4_096
const INODE_BYTES = 256
/** The most that mkfs.ext4 uses for the journal and tables of a small file system. */
const TABLES_BYTES = 67_108_864
/** The bytes per inode for the free space, as mkfs.ext4 plans by default. */
const BYTES_PER_FILE = 16_384

/**
 * Packs a root file system as an ext4 disk without a partition table.
 *
 * @param spareBytes - the free space for the guest's writes
 * @param headerBytes - the space before the file system. The disk's size is a multiple of it.
 * @returns the path of the file
 */
export async function packDisk(
  workspace: Workspace,
  { root, pathOf }: Pick<Container, 'root' | 'pathOf'>,
  spareBytes: number,
  headerBytes = 0,
): Promise<string> {
  const path = join(workspace.folder, 'disk')
  const { bytes, files } = measure(root, spareBytes, headerBytes || BLOCK_BYTES)
  checkRoom(workspace, headerBytes + bytes)
  await writeFile(path, '')
  await truncate(path, headerBytes + bytes)
  await run(workspace, [
    ...['mkfs.ext4', '-q', '-F', '-b', `${BLOCK_BYTES}`, '-I', `${INODE_BYTES}`],
    ...['-N', `${files}`, '-m', '0'],
    // Initialize everything now, so that the guest need not do it on its first boot.
    ...['-E', `lazy_itable_init=0,lazy_journal_init=0,nodiscard,offset=${headerBytes}`],
    ...[path, `${bytes / BLOCK_BYTES}`],
  ])
  const script = join(workspace.folder, 'script')
  const lines = Array.from(ext4Script(root, pathOf), (line) => encodePath(`${line}\n`))
  await writeFile(script, Buffer.concat(lines))
  // debugfs echoes every command that it reads.
  const device = headerBytes === 0 ? path : `${path}?offset=${headerBytes}`
  await run(workspace, ['sh', '-c', 'exec debugfs -w -f "$0" "$1" >/dev/null', script, device])
  await rm(script)
  return path
}

function measure(
  root: FolderNode,
  spareBytes: number,
  stepBytes: number,
): { bytes: number; files: number } {
  let blocks = 0
  let files = Math.ceil(spareBytes / BYTES_PER_FILE)
  for (const { node } of walkTree(root)) {
    blocks += node.type === 'file' ? Math.ceil(node.bytes / BLOCK_BYTES) : 1
    files++
  }
  const content = blocks * BLOCK_BYTES + files * INODE_BYTES
  // Add 1 % for the extent maps of large files.
  const bytes = TABLES_BYTES + spareBytes + Math.ceil(content * 1.01)
  return { bytes: Math.ceil(bytes / stepBytes) * stepBytes, files }
}

/** Runs an e2fsprogs tool. debugfs exits with 0 even after errors, so its error output decides. */
async function run(workspace: Workspace, command: readonly string[]): Promise<void> {
  const options = { packageName: 'e2fsprogs', searchPath: systemSearchPath() }
  const { exitCode, complaint } = await runInstalled(workspace, command, options)
  const isSilent = complaint === '' || /^debugfs [\d.]+ \(/.test(complaint)
  if (exitCode === 0 && isSilent) return
  throw new GuestImageError({ reason: complaint, fix: 'check the free disk space' })
}
