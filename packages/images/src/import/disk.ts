import { chmod, chown, mkdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { checkNoArchive, checkRawDisk, readQcow2Bytes } from '../core/disk-format.ts'
import { Refusal } from '../core/refusal.ts'
import { GuestImageError } from '../errors.ts'
import { confined, CONVERT_TIMEOUT_MS, isRoot, limited, NOBODY } from './confined.ts'
import { readHead } from './file-part.ts'
import { unpackFile } from './unpack.ts'
import { checkRoom, measure, runInstalled, type Workspace } from './workspace.ts'

export type DiskFormat = 'raw' | 'qcow2'

/** The exit code of `qemu-img check` for a valid image that only wastes space. */
const EXIT_LEAKS = 3
const OURS = [process.geteuid?.() ?? -1, process.getegid?.() ?? -1] as const

export interface DiskImport {
  /** The absolute path of the file. */
  readonly path: string
  readonly format: DiskFormat
  /** SHA-256 of the file, in hexadecimal. */
  readonly sha256?: string
  /** True if the file is the disk itself, even if it looks compressed. */
  readonly isLiteral: boolean
}

/**
 * Copies a disk into the workspace and converts it to raw.
 *
 * @returns its path
 * @throws {Refusal} if it has another format or depends on other files
 */
export async function importDisk(foreign: DiskImport, workspace: Workspace): Promise<string> {
  const { path, format, sha256, isLiteral } = foreign
  const found = await stat(path)
  if (!found.isFile()) throw new Refusal('it is not a file')
  checkRoom(workspace, found.size)
  // Work on a copy, so that the file cannot change between check and use.
  const folder = join(workspace.folder, 'disk')
  const copy = join(folder, 'source')
  await mkdir(folder)
  await run(workspace, folder, [
    ...limited(workspace.freeBytes),
    ...['cp', '--sparse=always', '--reflink=auto', '--', path, copy],
  ])
  await chmod(copy, 0o600)
  if (sha256 !== undefined) {
    const { digest } = await measure(copy)
    if (digest !== sha256.toLowerCase()) throw new Refusal(`its SHA-256 is ${digest}`)
  }
  if (!isLiteral) {
    // A disk is mostly empty, so any compression ratio is plausible.
    const files = { from: copy, to: join(folder, 'unpacked'), ratioMax: Infinity }
    await rename(await unpackFile(files, workspace), copy)
    checkNoArchive(await readHead(copy))
  }
  const head = await readHead(copy)
  if (format === 'qcow2') return await convert(workspace, folder, readQcow2Bytes(head))
  checkRawDisk(head)
  return copy
}

/**
 * Converts qcow2 to raw. If this process is root, the converter runs as `nobody`, who temporarily
 * owns the files.
 *
 * @returns the path of the raw disk
 */
async function convert(workspace: Workspace, folder: string, bytes: number): Promise<string> {
  checkRoom(workspace, bytes)
  const [copy, disk] = [join(folder, 'source'), join(folder, 'disk')]
  if (isRoot()) for (const path of [folder, copy]) await chown(path, NOBODY, NOBODY)
  const qemuImg = [...confined(bytes), 'qemu-img']
  // Check first, because `convert` would treat the missing end of a truncated file as zeros.
  await run(workspace, folder, [...qemuImg, 'check', '-q', '-f', 'qcow2', 'source'], EXIT_LEAKS)
  await run(workspace, folder, [
    ...qemuImg,
    'convert',
    '-f',
    'qcow2',
    '-O',
    'raw',
    'source',
    'disk',
  ])
  for (const path of [folder, disk]) await chown(path, ...OURS)
  const { size } = await stat(disk)
  if (size !== bytes) throw new Refusal(`it holds ${size} bytes and says ${bytes}`)
  await rm(copy)
  return disk
}

/** @param harmless - a nonzero exit code that also counts as success */
async function run(
  workspace: Workspace,
  cwd: string,
  command: readonly string[],
  harmless = 0,
): Promise<void> {
  const options = { cwd, packageName: 'qemu-utils', timeoutMs: CONVERT_TIMEOUT_MS }
  const { exitCode, complaint: reason } = await runInstalled(workspace, command, options)
  if (exitCode === 0 || exitCode === harmless) return
  if (!reason.includes('No space left')) throw new Refusal(reason)
  throw new GuestImageError({ reason, fix: 'free some space on that disk' })
}
