/** Turns a disk of any supported form into a raw one, and finds out how it boots. See ADR 0100. */
import { rm, stat, truncate, writeFile } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { checkedFormatOf, isVhdFooter } from '../core/disk-format.ts'
import {
  checkIsoFirmware,
  chooseForDisk,
  chooseForIso,
  findMedium,
  noLoader,
} from '../core/find-loader.ts'
import { isTar, isZip, packingOf } from '../core/marks.ts'
import { ownLoaderArguments } from '../core/own-loader.ts'
import { SECTOR_BYTES } from '../core/partitions.ts'
import { quoted, Refusal } from '../core/refusal.ts'
import { checkExtent, type Extent, writeDescriptor } from '../core/vmdk.ts'
import { checkHasFirmware, prepareFirmware } from '../guest/firmware.ts'
import { extractDisk, type FoundDisk } from './disk-archive.ts'
import { extentsOf } from './disk-files.ts'
import { convertDisk, copyDisk, type DiskFormat, newDiskPath, unpackDisk } from './disk.ts'
import { examineFile, readHead } from './file-part.ts'
import { storedBytesOf } from './sparse.ts'
import { checkRoom, type ImportedImage, type Workspace } from './workspace.ts'

/** The most archives and compressions around a disk. A zipped OVA has two or three. */
export const WRAPPINGS_MAX = 4

/** A disk or an ISO that boots by its own loader. Its format is detected by its content. */
export interface OwnLoaderSource {
  readonly format: 'disk'
  /** The file may be compressed, or an OVA, or a zip or tar archive with one disk. */
  readonly diskPath: string
  /** For the descriptor of a VMDK: the files that `listDiskExtents` returns, or copies of them. */
  readonly extentPaths?: readonly string[]
  /** @default 'auto', which follows the OVF, the partition table or the boot catalog */
  readonly boot?: 'bios' | 'uefi' | 'auto'
  /** Refuses a disk of any other format. */
  readonly diskFormat?: DiskFormat
}

/** @returns an image whose firmware is still in the cache */
export async function importOwnLoader(
  source: OwnLoaderSource,
  workspace: Workspace,
): Promise<ImportedImage> {
  const { boot = 'auto', diskFormat } = source
  checkHasFirmware(workspace.build)
  const { ovf, ...disk } = await unwrap(await copyFiles(source, workspace), workspace)
  const { diskPath, format } = await makeRaw(disk, workspace)
  if (diskFormat && diskFormat !== format)
    throw new Refusal(`its format is ${format}, not ${diskFormat}`)
  const { reason, ...loader } = await examineFile(diskPath, (read, bytes) => {
    const medium = findMedium(read, bytes)
    if (boot !== 'auto' && medium === 'cdrom') checkIsoFirmware(read, boot)
    if (boot !== 'auto') return { medium, firmware: boot, reason: undefined }
    if (ovf?.firmware) return { medium, firmware: ovf.firmware, reason: 'its OVF says so' }
    const choice = medium === 'cdrom' ? chooseForIso(read) : chooseForDisk(read)
    if (!choice) throw noLoader(read, bytes, format)
    return { medium, ...choice }
  })
  return {
    ...(await prepareFirmware(loader.firmware, workspace.build.init)),
    diskPath,
    kernelArguments: ownLoaderArguments(loader),
    findings: { format, ...(reason && { reason }), ...(ovf && { appliance: ovf.size }) },
  }
}

async function copyFiles(source: OwnLoaderSource, workspace: Workspace): Promise<FoundDisk> {
  const path = await copyDisk({ path: resolve(source.diskPath) }, workspace)
  const extentPaths: string[] = []
  let bytes = 0
  for (const extent of source.extentPaths ?? []) {
    const copy = await copyDisk({ path: resolve(extent) }, workspace)
    extentPaths.push(copy)
    bytes += await storedBytesOf(copy)
    checkRoom(workspace, bytes)
  }
  return { path, extentPaths }
}

async function unwrap(outer: FoundDisk, workspace: Workspace): Promise<FoundDisk> {
  for (let disk = outer, depth = 0; ; depth++) {
    const { path } = disk
    const head = await readHead(path)
    const isArchive = isTar(head) || isZip(head)
    if (!isArchive && !packingOf(head)) return disk
    if (depth === WRAPPINGS_MAX)
      throw new Refusal(`it is packed more than ${WRAPPINGS_MAX} times: unpack it first`)
    const inner = isArchive
      ? await extractDisk(path, workspace)
      : { path: await unpackDisk(path, workspace) }
    disk = { ...disk, ...inner }
    await rm(path, { force: true })
  }
}

async function makeRaw(
  { path, extentPaths }: FoundDisk,
  workspace: Workspace,
): Promise<{ readonly diskPath: string; readonly format: string }> {
  const extents = await extentsOf(path)
  if (extents.length > 0)
    return { diskPath: await joinExtents(extents, extentPaths, workspace), format: 'vmdk' }
  const { size } = await stat(path)
  const format = checkedFormatOf(await readHead(path), size)
  if (format !== 'raw') return { diskPath: await convertDisk({ path, format }, workspace), format }
  // A VHD of fixed size is a raw disk with a footer.
  const footerAt = Math.max(0, size - SECTOR_BYTES)
  if (!isVhdFooter(await readHead(path, footerAt))) return { diskPath: path, format }
  await truncate(path, footerAt)
  return { diskPath: path, format: 'vhd' }
}

async function joinExtents(
  extents: readonly Extent[],
  paths: readonly string[],
  workspace: Workspace,
): Promise<string> {
  const copies: Extent[] = []
  for (const [index, extent] of extents.entries()) {
    const copy = paths[index]
    if (copy === undefined) {
      throw new Refusal(`its data is in ${quoted(extent.name)}: import an archive that has both`)
    }
    checkExtent(extent, await readHead(copy), (await stat(copy)).size)
    copies.push({ ...extent, name: basename(copy) })
  }
  const path = newDiskPath(workspace)
  await writeFile(path, writeDescriptor(copies))
  return await convertDisk({ path, format: 'vmdk' }, workspace)
}
