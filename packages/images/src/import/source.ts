import { copyFile, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { WHOLE_DISK } from '../core/disk-devices.ts'
import { type GuestParts, programKernelArguments } from '../core/guest.ts'
import { Refusal } from '../core/refusal.ts'
import { prepareKernel } from '../guest/kernel.ts'
import { staticProgram } from '../static-programs.ts'
import { readContainer } from './container.ts'
import { type DiskFormat, importDisk } from './disk.ts'
import type { OwnLoaderSource } from './own-loader.ts'
import { packDisk, packGuest } from './pack.ts'
import { checkRootDevice } from './root-device.ts'
import { type ImportedImage, type Workspace } from './workspace.ts'

/** A kernel and its initramfs, the form that this package's guests also have. */
export interface KernelFiles {
  readonly kernelPath: string
  readonly initrdPath: string
  readonly kernelArguments: string
}

/** A source that boots from memory. */
export interface KernelSource extends Omit<KernelFiles, 'kernelArguments'> {
  readonly format: 'kernel'
  /** @default a console, and the settings that a guest needs for failover */
  readonly kernelArguments?: string
}

/** A disk image of a stated format, which boots a kernel from outside it. */
export interface DiskSource {
  readonly format: DiskFormat
  /**
   * The file may be compressed, except for a raw disk with a `kernel`, which may hold any bytes.
   */
  readonly diskPath: string
  /**
   * The expected SHA-256 of the file, in hexadecimal.
   * @default not checked
   */
  readonly sha256?: string
  /** @default the distribution's kernel, which boots the system on the disk */
  readonly kernel?: KernelFiles
  /**
   * The ext4 device from which the default kernel mounts the root.
   * @default '/dev/vda'
   */
  readonly rootDevice?: string
}

/** A container image from `docker save` or OCI tools. The guest runs its configured program. */
export interface ContainerSource {
  readonly format: 'container'
  /** A directory, or a tar archive that may be compressed. */
  readonly archivePath: string
  /**
   * Puts the files on a disk with this much free space. Without it, the guest keeps them in memory
   * and loses its writes.
   */
  readonly disk?: { readonly spareBytes: number }
}

export type ImageSource = KernelSource | DiskSource | ContainerSource | OwnLoaderSource

/** Returns the path to name in errors about a source. */
export function sourcePath(source: ImageSource): string {
  switch (source.format) {
    case 'kernel':
      return resolve(source.kernelPath)
    case 'disk':
    case 'raw':
    case 'qcow2':
      return resolve(source.diskPath)
    case 'container':
      return resolve(source.archivePath)
  }
}

/**
 * Converts a source to boot files.
 * @throws {Refusal} if it is broken or hostile
 */
export async function importSource(
  source: ImageSource,
  workspace: Workspace,
): Promise<ImportedImage> {
  switch (source.format) {
    case 'kernel':
      return await copyKernel(source, workspace)
    case 'raw':
    case 'qcow2':
      return await importSystem(source, workspace)
    case 'container':
      return await importContainer(source, workspace)
    case 'disk': {
      const { importOwnLoader } = await import('./own-loader.ts')
      const image = await importOwnLoader(source, workspace)
      return { ...image, ...(await copyKernel(image, workspace)) }
    }
  }
}

async function importSystem(source: DiskSource, workspace: Workspace): Promise<ImportedImage> {
  const { format, kernel, rootDevice = WHOLE_DISK } = source
  const isLiteral = format === 'raw' && kernel !== undefined
  const diskPath = await importDisk(
    { ...source, path: resolve(source.diskPath), isLiteral },
    workspace,
  )
  if (!kernel) await checkRootDevice({ diskPath, rootDevice }, workspace)
  const booting = kernel
    ? await copyKernel(kernel, workspace)
    : await makeKernel(workspace, { program: 'system', disk: rootDevice })
  return { ...booting, diskPath }
}

async function importContainer(
  { archivePath, disk }: ContainerSource,
  workspace: Workspace,
): Promise<ImportedImage> {
  const container = await readContainer(resolve(archivePath), workspace)
  const { program } = container
  if (!disk) return await makeKernel(workspace, { program }, container)
  const diskPath = await packDisk(workspace, container, disk.spareBytes)
  return { ...(await makeKernel(workspace, { program, disk: WHOLE_DISK })), diskPath }
}

async function copyKernel(
  files: Omit<KernelSource, 'format'>,
  workspace: Workspace,
): Promise<ImportedImage> {
  const [kernelPath, initrdPath] = [
    join(workspace.folder, 'kernel'),
    join(workspace.folder, 'initrd'),
  ]
  for (const [from, to] of [
    [files.kernelPath, kernelPath],
    [files.initrdPath, initrdPath],
  ] as const) {
    if (!(await stat(from)).isFile()) throw new Refusal('it is not a file')
    await copyFile(from, to)
  }
  const { kernelArguments = programKernelArguments(workspace.build.architecture) } = files
  return { kernelPath, initrdPath, kernelArguments }
}

/** Copies the distribution's kernel and builds an initramfs for it. */
async function makeKernel(
  workspace: Workspace,
  parts: Pick<GuestParts, 'program' | 'disk'>,
  container?: Parameters<typeof packGuest>[2],
): Promise<ImportedImage> {
  const { build } = workspace
  const kernel = await prepareKernel(build)
  const modules = await kernel.modules()
  const init = await staticProgram('init', build)
  const initrdPath = await packGuest(workspace, { ...parts, init, modules }, container)
  const kernelPath = join(workspace.folder, 'kernel')
  await copyFile(kernel.kernelPath, kernelPath)
  return { kernelPath, initrdPath, kernelArguments: programKernelArguments(build.architecture) }
}
