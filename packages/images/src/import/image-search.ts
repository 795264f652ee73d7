/** Finds the image for one architecture in an archive or a registry. */
import type { GuestArchitecture } from '../core/architecture.ts'
import {
  type Descriptor,
  DOCUMENT_BYTES_MAX,
  type IndexEntry,
  isImage,
  type Manifest,
  platformOf,
  readIndex,
  readManifest,
  readPlatform,
} from '../core/oci.ts'
import { listed, Refusal } from '../core/refusal.ts'
import { sha256Of } from './file-part.ts'

/** The maximum number of documents that one search reads. An image has three or four. */
export const DOCUMENTS_MAX = 256

/** Reads a document. The search verifies the result itself. */
export type ReadDocument = (
  descriptor: Descriptor,
  kind: 'manifests' | 'blobs',
) => Promise<Uint8Array>

export interface FoundImage extends Manifest {
  readonly manifestBytes: Uint8Array
  readonly configBytes: Uint8Array
}

/** One search through indexes and manifests. It throws a {@link Refusal} for damaged documents. */
export class ImageSearch {
  readonly #platform: string
  readonly #readDocument: ReadDocument
  /** The platforms and non-image media types that were skipped, for the error message. */
  readonly #others = new Set<string>()
  #documents = 0

  constructor(architecture: GuestArchitecture, readDocument: ReadDocument) {
    this.#platform = platformOf(architecture)
    this.#readDocument = readDocument
  }

  /** Searches a manifest or an index. The first match wins, as image-spec requires. */
  async within(document: Uint8Array): Promise<FoundImage | undefined> {
    const entries = readIndex(document)
    if (!entries) return await this.#imageOf(document)
    for (const entry of this.fitting(entries)) {
      const found = await this.behind(entry)
      if (found) return found
    }
    return undefined
  }

  async behind(entry: Descriptor): Promise<FoundImage | undefined> {
    return await this.within(await this.#read(entry, 'manifests'))
  }

  /** Returns the distinct entries for this platform, lowest CPU feature level first. */
  fitting(entries: readonly IndexEntry[]): readonly IndexEntry[] {
    const fit = entries.filter(({ platform }) => this.fits(platform))
    const distinct = new Map(fit.map((one) => [one.digest, one]))
    return [...distinct.values()].sort((one, other) => one.level - other.level)
  }

  fits(platform: string | undefined): boolean {
    if (platform === undefined || platform === this.#platform) return true
    // buildx gives attestations this platform.
    if (platform !== 'unknown/unknown') this.#others.add(platform)
    return false
  }

  /** Returns the error for a search that found nothing. */
  refusal(): Refusal {
    const others = this.#others.size === 0 ? '' : `, only ${listed([...this.#others])}`
    return new Refusal(`it holds no image for ${this.#platform}${others}`)
  }

  async #imageOf(manifestBytes: Uint8Array): Promise<FoundImage | undefined> {
    const manifest = readManifest(manifestBytes)
    if (!isImage(manifest)) {
      this.#others.add((manifest.layers[0] ?? manifest.config).mediaType)
      return undefined
    }
    const configBytes = await this.#read(manifest.config, 'blobs')
    if (!this.fits(readPlatform(configBytes))) return undefined
    return { ...manifest, manifestBytes, configBytes }
  }

  async #read(descriptor: Descriptor, kind: 'manifests' | 'blobs'): Promise<Uint8Array> {
    const { digest, bytes } = descriptor
    if (++this.#documents > DOCUMENTS_MAX) {
      throw new Refusal(`it has more than ${DOCUMENTS_MAX} documents`)
    }
    if (bytes > DOCUMENT_BYTES_MAX) throw new Refusal(`${digest} has ${bytes} bytes`)
    const content = await this.#readDocument(descriptor, kind)
    if (sha256Of(content) !== digest) throw new Refusal(`${digest} does not match its content`)
    return content
  }
}
