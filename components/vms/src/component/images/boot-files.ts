/** Says which files of its images a VM boots with, and which fill its disk. */
import { type DiskContent, UEFI_AREA_BYTES } from '@mycelium/endophyte'
import { type BootImage, ownLoaderOf } from '@mycelium/images'
import type { VmDefinition } from '../definition.ts'

type ImageRef = VmDefinition['image']

/** The images that a VM has besides the one that it was made from. */
export type ExtraImages = Pick<VmDefinition, 'firmwareImage' | 'cdromImage'>

/** The files with which a VM boots. */
export interface BootFiles extends BootImage {
  readonly secondCdromPath?: string | undefined
}

/** Returns all images that a VM's hosts and its backups need, its own first. */
export function imagesOf(vm: ExtraImages & Pick<VmDefinition, 'image'>): ImageRef[] {
  return [vm.image, vm.firmwareImage, vm.cdromImage].filter((one) => one !== undefined)
}

/** Returns the files of a VM's image, with those of its other images in their places. */
export async function bootFilesOf(
  { image, firmwareImage, cdromImage }: VmDefinition,
  ensure: (image: ImageRef) => Promise<BootImage>,
): Promise<BootFiles> {
  const own = await ensure(image)
  const { kernelPath, initrdPath } = firmwareImage ? await ensure(firmwareImage) : own
  const secondCdromPath = cdromImage && (await ensure(cdromImage)).diskPath
  return { ...own, kernelPath, initrdPath, secondCdromPath }
}

/** Returns the least size of a VM's disk for an image's disk, or undefined if that is an ISO. */
export function diskBytesFor(
  image: Pick<BootImage, 'kernelArguments'>,
  fileBytes: number,
): number | undefined {
  const { firmware, medium } = ownLoaderOf(image) ?? {}
  if (medium === 'cdrom') return undefined
  return fileBytes + (firmware === 'uefi' ? UEFI_AREA_BYTES : 0)
}

/** Returns the files that a new VM's disk is filled with. */
export function diskContentOf({ hasSystemDisk }: VmDefinition, image: BootImage): DiskContent {
  const { firmware, medium } = ownLoaderOf(image) ?? {}
  const imagePath = hasSystemDisk || medium === 'cdrom' ? undefined : image.diskPath
  return {
    ...(imagePath && { imagePath }),
    ...(firmware === 'uefi' && { variablesPath: image.initrdPath }),
  }
}
