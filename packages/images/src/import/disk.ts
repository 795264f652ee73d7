import { randomUUID } from 'node:crypto'
import { chmod, chown, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import {
  checkNoArchive,
  checkRawDisk,
  type ConvertedFormat,
  readQcow2Bytes,
} from '../core/disk-format.ts'
import { Refusal } from '../core/refusal.ts'
import { GuestImageError } from '../errors.ts'
import { confined, CONVERT_TIMEOUT_MS, isRoot, limited, NOBODY } from './confined.ts'
import { readHead } from './file-part.ts'
import { storedBytesOf } from './sparse.ts'
import { unpackFile } from './unpack.ts'
import {
  checkDiskSize,
  checkRoom,
  diskBudget,
  measure,
  runInstalled,
  type Workspace,
} from './workspace.ts'

export type DiskFormat = 'raw' | 'qcow2'

/** The exit codes of `qemu-img check` for an image that only wastes space, or has no checks. */
const HARMLESS_FINDINGS: readonly number[] = [3, 63]
/** Its exit code for an image whose tables are wrong, or point beyond the end of the file. */
const EXIT_CORRUPT = 2
/** How often the output of a program is compared with the quota. */
const WATCH_INTERVAL_MS = 100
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
  const { format, isLiteral } = foreign
  const copy = await copyDisk(foreign, workspace)
  if (!isLiteral) checkNoArchive(await readHead(copy))
  const path = isLiteral ? copy : await unpackDisk(copy, workspace)
  const head = await readHead(path)
  if (!isLiteral) checkNoArchive(head)
  if (format === 'qcow2') return await convertDisk({ path, format }, workspace)
  checkRawDisk(head)
  return path
}

/** Returns an unused path in the only directory of the workspace that the converter can enter. */
export function newDiskPath(workspace: Workspace): string {
  return join(diskFolder(workspace), randomUUID())
}

function diskFolder({ folder }: Workspace): string {
  return join(folder, 'disk')
}

/** Copies a file into the workspace, so that it cannot change between check and use. */
export async function copyDisk(
  { path, sha256 }: Pick<DiskImport, 'path' | 'sha256'>,
  workspace: Workspace,
): Promise<string> {
  const found = await stat(path)
  if (!found.isFile()) throw new Refusal('it is not a file')
  checkDiskSize(workspace, found.size)
  await mkdir(diskFolder(workspace), { recursive: true })
  const cp = [...limited(found.size), 'cp', '--sparse=always', '--reflink=auto', '--', path]
  const copy = await produce(workspace, cp)
  await chmod(copy, 0o600)
  if (sha256 !== undefined) {
    const { digest } = await measure(copy, workspace)
    if (digest !== sha256.toLowerCase()) throw new Refusal(`its SHA-256 is ${digest}`)
  }
  return copy
}

/** Replaces a file of the workspace if it is compressed, and returns the path of its content. */
export async function unpackDisk(from: string, workspace: Workspace): Promise<string> {
  // A disk is mostly empty, so any compression ratio is plausible.
  const files = { from, to: newDiskPath(workspace), count: diskBudget(workspace) }
  const plain = await unpackFile(files, workspace)
  if (plain !== from) await rm(from)
  return plain
}

/**
 * Converts a file of the workspace to raw. Unless it is qcow2, the caller has checked that it
 * refers to no other. If this process is root, the converter runs as `nobody`, who temporarily owns
 * the files.
 *
 * @returns the path of the raw disk
 */
export async function convertDisk(
  { path, format }: { readonly path: string; readonly format: ConvertedFormat },
  workspace: Workspace,
): Promise<string> {
  const folder = diskFolder(workspace)
  const declared = format === 'qcow2' ? readQcow2Bytes(await readHead(path)) : undefined
  if (isRoot()) {
    for (const name of [...(await readdir(folder)), ''])
      await chown(join(folder, name), NOBODY, NOBODY)
  }
  const source = ['-f', format === 'vhd' ? 'vpc' : format, basename(path)]
  const bytes = declared ?? (await virtualBytesOf(source, workspace))
  checkDiskSize(workspace, bytes)
  const qemuImg = [...confined(bytes), 'qemu-img']
  // Check first, because `convert` would treat the missing end of a truncated file as zeros.
  await run(workspace, [...qemuImg, 'check', '-q', ...source], HARMLESS_FINDINGS)
  const disk = await produce(workspace, [...qemuImg, 'convert', '-O', 'raw', ...source])
  for (const one of [folder, disk]) await chown(one, ...OURS)
  const { size } = await stat(disk)
  if (size !== bytes) throw new Refusal(`it holds ${size} bytes and says ${bytes}`)
  await rm(path)
  return disk
}

async function virtualBytesOf(source: readonly string[], workspace: Workspace): Promise<number> {
  const info = await run(workspace, [
    ...confined(0),
    'qemu-img',
    'info',
    '--output=json',
    ...source,
  ])
  return (JSON.parse(info) as { 'virtual-size': number })['virtual-size']
}

/**
 * Runs a program with a new file as its last argument, and returns that file's path. The kernel
 * limits only the length of a file, so the space that it takes is watched here.
 */
async function produce(workspace: Workspace, command: readonly string[]): Promise<string> {
  const path = newDiskPath(workspace)
  const full = new AbortController()
  const check = async (): Promise<void> => {
    checkRoom(workspace, await storedBytesOf(path).catch(() => 0))
  }
  const watch = (): void => void check().catch((error: unknown) => full.abort(error))
  const timer = setInterval(watch, WATCH_INTERVAL_MS)
  try {
    const signal = AbortSignal.any([full.signal, ...(workspace.signal ? [workspace.signal] : [])])
    await run({ ...workspace, signal }, [...command, basename(path)])
  } finally {
    clearInterval(timer)
  }
  await check()
  return path
}

/** @param harmless - nonzero exit codes that also count as success */
async function run(
  workspace: Workspace,
  command: readonly string[],
  harmless: readonly number[] = [],
): Promise<string> {
  const cwd = diskFolder(workspace)
  const options = { cwd, packageName: 'qemu-utils', timeoutMs: CONVERT_TIMEOUT_MS }
  const { exitCode = 1, output, complaint } = await runInstalled(workspace, command, options)
  if (exitCode === 0 || harmless.includes(exitCode)) return output
  // Its last line then names only one of many bad clusters.
  if (exitCode === EXIT_CORRUPT && command.includes('check'))
    throw new Refusal('it is truncated or damaged: download or copy it again')
  // The names of the copies mean nothing to the user.
  const reason = complaint
    .replaceAll(/'[\da-f-]{36}'/g, 'FILE')
    .replaceAll('Could not open FILE: ', '')
  if (/No space left|quota exceeded/.test(reason)) {
    throw new GuestImageError({ reason, fix: "free some space on the disk of the node's images" })
  }
  // These are the last lines for a VHDX with a pending log, and for any other fault in an image.
  if (reason.startsWith('qemu-img check')) throw new Refusal(`it was in use: run ${reason}`)
  throw new Refusal(reason.replace(/^qemu-img: /, 'it is truncated, damaged or unsupported: '))
}
