/** Finds the configuration and layers of the image in an archive. */
import { buffer } from 'node:stream/consumers'
import type { GuestArchitecture } from '../core/architecture.ts'
import { DISK_NAME } from '../core/disk-format.ts'
import {
  type Descriptor,
  DOCUMENT_BYTES_MAX,
  readDockerManifest,
  readIndex,
  readPlatform,
} from '../core/oci.ts'
import { BY_OWN_LOADER, listed, quoted, Refusal } from '../core/refusal.ts'
import { type Archive, archivedName, NO_IMAGE } from './archive.ts'
import { type FilePart, readPart, sha256Of } from './file-part.ts'
import { DOCUMENTS_MAX, type FoundImage, ImageSearch } from './image-search.ts'

export interface Layer extends FilePart {
  /** The SHA-256 of the layer as stored. It is absent if only the uncompressed digest is known. */
  readonly digest?: string
}

export interface ArchivedImage {
  readonly configBytes: Uint8Array
  readonly layers: readonly Layer[]
  readonly tag: string
}

/**
 * Finds the image. As in `docker load`, `manifest.json` takes precedence. The `index.json` of
 * Docker 25.0 is empty or has unordered layers, and that of apko refers to missing files.
 *
 * @throws {Refusal} if there is no image for this architecture, or more than one
 */
export async function findImage(
  archive: Archive,
  architecture: GuestArchitecture,
): Promise<ArchivedImage> {
  if (!archive.has('manifest.json') && !archive.has('index.json')) {
    const disk = [...archive.keys()].find((name) => !name.includes('/') && DISK_NAME.test(name))
    if (disk === undefined) throw new Refusal(`"manifest.json" is not in it: ${NO_IMAGE}`)
    throw new Refusal(`it holds no container, but the disk ${quoted(disk)}: ${BY_OWN_LOADER}`)
  }
  const search = new ImageSearch(architecture, (one) => buffer(readPart(blobOf(archive, one))))
  let found = archive.has('manifest.json') ? await byManifest(archive, search) : []
  if (found.length === 0 && archive.has('index.json')) found = await byIndex(archive, search)
  // An image with several tags or compressions still has one configuration.
  const distinct = new Map(found.map((one) => [sha256Of(one.configBytes), one]))
  const [image] = found
  if (!image) throw search.refusal()
  if (distinct.size === 1) return image
  const tags = [...distinct].map(([digest, { tag }]) => tag || digest.slice(0, 12))
  throw new Refusal(`it holds ${distinct.size} images, ${listed(tags)}: save one of them`)
}

async function byManifest(archive: Archive, search: ImageSearch): Promise<ArchivedImage[]> {
  const document = await read(archive, 'manifest.json')
  const images = readDockerManifest(document)
  if (!images)
    return archive.has('index.json') ? [] : located(archive, await search.within(document))
  if (images.length > DOCUMENTS_MAX) throw new Refusal(`it holds ${images.length} images`)
  const found: ArchivedImage[] = []
  for (const { config, layers, tag } of images) {
    const isWhole = [config, ...layers].every((name) => archive.has(archivedName(name)))
    if (!isWhole && archive.has('index.json')) continue
    const configBytes = await read(archive, config)
    const digest = /sha256[/:]([\da-f]{64})$/.exec(archivedName(config))?.[1]
    if (digest !== undefined && digest !== sha256Of(configBytes)) {
      throw new Refusal(`${digest} does not match its content`)
    }
    if (!search.fits(readPlatform(configBytes))) continue
    found.push({ configBytes, layers: layers.map((name) => get(archive, name)), tag })
  }
  return found
}

async function byIndex(archive: Archive, search: ImageSearch): Promise<ArchivedImage[]> {
  const found: ArchivedImage[] = []
  let level = 0
  for (const entry of search.fitting(readIndex(await read(archive, 'index.json')) ?? [])) {
    if (found.length > 0 && entry.level > level) break
    level = entry.level
    found.push(...located(archive, await search.behind(entry), entry.tag))
  }
  return found
}

function located(archive: Archive, image: FoundImage | undefined, tag = ''): ArchivedImage[] {
  if (!image) return []
  const layers = image.layers.map((one) => blobOf(archive, one))
  return [{ configBytes: image.configBytes, layers, tag }]
}

function blobOf(archive: Archive, { digest, bytes }: Descriptor): Layer {
  const found = archive.get(digest) ?? get(archive, `blobs/sha256/${digest}`)
  if (found.bytes === bytes) return { ...found, digest }
  throw new Refusal(`${digest} has ${found.bytes} bytes, not ${bytes}`)
}

function get(archive: Archive, name: string): FilePart {
  const found = archive.get(archivedName(name))
  if (!found) throw new Refusal(`${quoted(name)} is not in it`)
  return found
}

async function read(archive: Archive, name: string): Promise<Uint8Array> {
  const found = get(archive, name)
  if (found.bytes > DOCUMENT_BYTES_MAX)
    throw new Refusal(`${quoted(name)} has ${found.bytes} bytes`)
  return await buffer(readPart(found))
}
