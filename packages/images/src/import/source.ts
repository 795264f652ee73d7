import { copyFile, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { WHOLE_DISK } from '../core/disk-devices.ts'
import { type GuestParts, programKernelArguments } from '../core/guest.ts'
import { Refusal } from '../core/refusal.ts'
import { prepareKernel } from '../guest/kernel.ts'
import { staticProgram } from '../static-programs.ts'
import { readContainer } from './container.ts'
import { type DiskFormat, importDisk } from './disk.ts'
import { packDisk, packGuest } from './pack.ts'
import { checkRootDevice } from './root-device.ts'
import { type ImportedImage, type Workplace } from './workplace.ts'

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

/** A disk image. Its format is never guessed, because a guest may have written a forged header. */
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

export type ImageSource = KernelSource | DiskSource | ContainerSource

/** Returns the path to name in errors about a source. */
export function sourcePath(source: ImageSource): string {
  switch (source.format) {
    case 'kernel':
      return resolve(source.kernelPath)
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
export async function importSource(source: ImageSource, place: Workplace): Promise<ImportedImage> {
  switch (source.format) {
    case 'kernel':
      return await copyKernel(source, place)
    case 'raw':
    case 'qcow2':
      return await importSystem(source, place)
    case 'container':
      return await importContainer(source, place)
  }
}

async function importSystem(source: DiskSource, place: Workplace): Promise<ImportedImage> {
  const { format, kernel, rootDevice = WHOLE_DISK } = source
  const isLiteral = format === 'raw' && kernel !== undefined
  const diskPath = await importDisk({ ...source, path: resolve(source.diskPath), isLiteral }, place)
  if (!kernel) await checkRootDevice({ diskPath, rootDevice }, place)
  const booting = kernel
    ? await copyKernel(kernel, place)
    : await makeKernel(place, { program: 'system', disk: rootDevice })
  return { ...booting, diskPath }
}

async function importContainer(
  { archivePath, disk }: ContainerSource,
  place: Workplace,
): Promise<ImportedImage> {
  const container = await readContainer(resolve(archivePath), place)
  const { program } = container
  if (!disk) return await makeKernel(place, { program }, container)
  const diskPath = await packDisk(place, container, disk.spareBytes)
  return { ...(await makeKernel(place, { program, disk: WHOLE_DISK })), diskPath }
}

async function copyKernel(
  files: Omit<KernelSource, 'format'>,
  place: Workplace,
): Promise<ImportedImage> {
  const [kernelPath, initrdPath] = [join(place.folder, 'kernel'), join(place.folder, 'initrd')]
  for (const [from, to] of [
    [files.kernelPath, kernelPath],
    [files.initrdPath, initrdPath],
  ] as const) {
    if (!(await stat(from)).isFile()) throw new Refusal('it is not a file')
    await copyFile(from, to)
  }
  const { kernelArguments = programKernelArguments(place.making.architecture) } = files
  return { kernelPath, initrdPath, kernelArguments }
}

/** Copies the distribution's kernel and builds an initramfs for it. */
async function makeKernel(
  place: Workplace,
  parts: Pick<GuestParts, 'program' | 'disk'>,
  container?: Parameters<typeof packGuest>[2],
): Promise<ImportedImage> {
  const { making } = place
  const kernel = await prepareKernel(making)
  const modules = await kernel.modules()
  const init = await staticProgram('init', making)
  const initrdPath = await packGuest(place, { ...parts, init, modules }, container)
  const kernelPath = join(place.folder, 'kernel')
  await copyFile(kernel.kernelPath, kernelPath)
  return { kernelPath, initrdPath, kernelArguments: programKernelArguments(making.architecture) }
}
