import type { ImageInfo } from '@mycelium/images'

/** Describes an image as the commands show it. `importedAt` is in Unix seconds. */
export function describeImage({ name, digest, bytes, hasDisk, importedAt }: ImageInfo): {
  readonly name: string
  readonly digest: string
  readonly bytes: number
  readonly hasDisk: boolean
  readonly importedAt: number
} {
  return { name, digest, bytes, hasDisk, importedAt: Math.floor(importedAt / 1_000) }
}
