/** The format of `manifest.json`, which lists the images of a store. */

/** A file of the store, named by its SHA-256 in hexadecimal. */
export interface StoredFile {
  readonly digest: string
  readonly bytes: number
}

export interface StoredImage {
  readonly kernel: StoredFile
  readonly initrd: StoredFile
  readonly disk?: StoredFile
  readonly kernelArguments: string
  /** Milliseconds since 1970. */
  readonly importedAt: number
}

export type StoreManifest = ReadonlyMap<string, StoredImage>

const VERSION = 1
/** The maximum number of images. It also bounds the manifest, at about 500 bytes per image. */
export const IMAGES_MAX = 1_000
export const MANIFEST_BYTES_MAX = 4_194_304

export function writeManifest(images: StoreManifest): Uint8Array {
  const content = { version: VERSION, images: Object.fromEntries(images) }
  return new TextEncoder().encode(`${JSON.stringify(content, null, 2)}\n`)
}

/** @returns undefined if this is not a valid manifest of this version */
export function readManifest(bytes: Uint8Array): StoreManifest | undefined {
  let content: unknown
  try {
    content = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
  } catch {
    return undefined
  }
  if (!isObject(content) || content['version'] !== VERSION || !isObject(content['images'])) {
    return undefined
  }
  const images = Object.entries(content['images'])
  return images.every((entry): entry is [string, StoredImage] => isImage(entry[1]))
    ? new Map(images)
    : undefined
}

/** Returns the distinct files of these images. */
export function filesOf(images: StoreManifest): ReadonlyMap<string, StoredFile> {
  const files = [...images.values()].flatMap(({ kernel, initrd, disk }) => [
    ...[kernel, initrd],
    ...(disk ? [disk] : []),
  ])
  return new Map(files.map((file) => [file.digest, file]))
}

type Fields = Readonly<Record<string, unknown>>

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function isImage(value: unknown): value is StoredImage {
  if (!isObject(value)) return false
  const { kernel, initrd, disk, kernelArguments, importedAt } = value
  return (
    isFile(kernel) &&
    isFile(initrd) &&
    (disk === undefined || isFile(disk)) &&
    typeof kernelArguments === 'string' &&
    Number.isSafeInteger(importedAt)
  )
}

function isFile(value: unknown): value is StoredFile {
  if (!isObject(value)) return false
  const { digest, bytes } = value
  return typeof digest === 'string' && /^[0-9a-f]{64}$/.test(digest) && Number.isSafeInteger(bytes)
}
