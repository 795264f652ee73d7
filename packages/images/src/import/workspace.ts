import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { AbortOptions } from '@mycelium/interface'
import type { ApplianceSize } from '../core/ovf.ts'
import { Refusal } from '../core/refusal.ts'
import type { StoredFile } from '../core/store-manifest.ts'
import { GuestImageError, StoreFullError } from '../errors.ts'
import type { BuildContext } from '../guest/build-context.ts'
import { runTool, type ToolOptions, type ToolResult } from '../guest/tools.ts'
import { CHUNK_BYTES } from './file-part.ts'
import { readSparse } from './sparse.ts'

/** The exit code of a wrapper whose target program does not exist. */
export const EXIT_NO_PROGRAM = 127
/** The largest disk, unless the quota is larger. Even its holes take a second per GiB to hash. */
export const DISK_BYTES_MAX: number = 2 ** 40

/** The scratch directory and the space limit of one import. */
export interface Workspace extends AbortOptions {
  /** An empty, private directory that is removed afterwards. */
  readonly folder: string
  /** The remaining quota of the store. */
  readonly freeBytes: number
  readonly build: BuildContext
}

/** The result of an import: files in the workspace, and the kernel command line. */
export interface ImportedImage {
  readonly kernelPath: string
  readonly initrdPath: string
  readonly diskPath?: string
  readonly kernelArguments: string
  readonly findings?: DiskFindings
}

/** What an import found out about a disk that boots by its own loader. It is not stored. */
export interface DiskFindings {
  /** The format inside any archive or compression, such as `vmdk`. An ISO is `raw`. */
  readonly format: string
  /** Why the firmware was chosen, unless the source named it. */
  readonly reason?: string
  /** Present for an OVA. */
  readonly appliance?: ApplianceSize
}

/** @throws {StoreFullError} */
export function checkRoom({ freeBytes }: Workspace, neededBytes: number): void {
  if (neededBytes > freeBytes) throw new StoreFullError({ neededBytes, freeBytes })
}

/** @throws {Refusal} if a disk is too large, however empty it is */
export function checkDiskSize({ freeBytes }: Workspace, bytes: number): void {
  if (bytes <= Math.max(DISK_BYTES_MAX, freeBytes)) return
  throw new Refusal(`it is larger than ${DISK_BYTES_MAX / 2 ** 30} GiB, the limit for a disk`)
}

/** Returns a function that adds up what is unpacked from one file, and throws at a limit. */
export function diskBudget(workspace: Workspace): (bytes: number, storedBytes: number) => void {
  const total = { bytes: 0, storedBytes: 0 }
  return (bytes, storedBytes) => {
    checkDiskSize(workspace, (total.bytes += bytes))
    checkRoom(workspace, (total.storedBytes += storedBytes))
  }
}

/**
 * Runs a system tool in the workspace.
 *
 * @param packageName - the tool's Debian package
 * @throws {GuestImageError} if the tool is not installed
 */
export async function runInstalled(
  { folder, build, signal }: Workspace,
  [command = '', ...args]: readonly string[],
  { packageName, ...options }: ToolOptions & { readonly packageName: string },
): Promise<ToolResult> {
  const settings = { cwd: folder, ...build.init, ...(signal && { signal }), ...options }
  const result = await runTool(command, args, settings)
  if (result.exitCode !== undefined && result.exitCode !== EXIT_NO_PROGRAM) return result
  throw notInstalled(result.complaint, packageName)
}

export function notInstalled(reason: string, packageName: string): GuestImageError {
  return new GuestImageError({ reason, fix: `sudo apt-get install ${packageName}` })
}

/** Returns $PATH plus the directories that only root's $PATH has on Debian. */
export function systemSearchPath(): string {
  return `${process.env['PATH']}:/usr/sbin:/sbin`
}

/** Returns a file's size, and its digest in hexadecimal. The default algorithm is SHA-256. */
export async function measure(
  path: string,
  { algorithm = 'sha256', signal }: AbortOptions & { readonly algorithm?: string } = {},
): Promise<StoredFile> {
  const hash = createHash(algorithm)
  const zeros = Buffer.alloc(CHUNK_BYTES)
  let bytes = 0
  for await (const chunk of readSparse(path, signal && { signal })) {
    if (typeof chunk !== 'number') {
      hash.update(chunk)
      bytes += chunk.length
      continue
    }
    bytes += chunk
    for (let left = chunk; left > 0; left -= zeros.length) {
      hash.update(zeros.subarray(0, left))
      // A hole can take many seconds, in which the process has other work to do.
      await setImmediate()
      signal?.throwIfAborted()
    }
  }
  return { digest: hash.digest('hex'), bytes }
}
