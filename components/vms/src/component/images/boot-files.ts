/** The images that a VM has besides the one that it was made from. */
import type { BootImage } from '@mycelium/images'
import type { VmDefinition } from '../definition.ts'
import type { ImageRef } from './image-manager.ts'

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
