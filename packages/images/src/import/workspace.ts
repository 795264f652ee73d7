import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import type { AbortOptions } from '@mycelium/interface'
import type { StoredFile } from '../core/store-manifest.ts'
import { GuestImageError, StoreFullError } from '../errors.ts'
import type { BuildContext } from '../guest/build-context.ts'
import { runTool, type ToolOptions, type ToolResult } from '../guest/tools.ts'

/** The exit code of a wrapper whose target program does not exist. */
export const EXIT_NO_PROGRAM = 127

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
}

/** @throws {StoreFullError} */
export function checkRoom({ freeBytes }: Workspace, neededBytes: number): void {
  if (neededBytes > freeBytes) throw new StoreFullError({ neededBytes, freeBytes })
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

/** Returns a file's SHA-256 and size. */
export async function measure(path: string): Promise<StoredFile> {
  const hash = createHash('sha256')
  let bytes = 0
  for await (const chunk of createReadStream(path) as AsyncIterable<Uint8Array>) {
    hash.update(chunk)
    bytes += chunk.length
  }
  return { digest: hash.digest('hex'), bytes }
}
