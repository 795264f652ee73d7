import type { ImageInfo } from '@mycelium/images'

/** Describes an image as the commands show it. `importedAt` is in Unix seconds. */
export function describeImage(image: ImageInfo): ImageInfo {
  return { ...image, importedAt: Math.floor(image.importedAt / 1_000) }
}
