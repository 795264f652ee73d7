/** Builds archives in the formats of tar, Docker and OCI tools, including malformed ones. */
import { createHash } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { TAR_END_BYTES, tarPadding, ustarHeader } from '@mycelium/interface/tar'

export interface Entry {
  readonly path: string
  /**
   * The tar type flag.
   * @default '0', a file
   */
  readonly flag?: string
  readonly content?: Uint8Array | string
  readonly mode?: number
  readonly uid?: number
  readonly gid?: number
  readonly target?: string
  readonly device?: readonly [major: number, minor: number]
  /** The size that the header declares. The whole content is written regardless. */
  readonly size?: number
}

/** Builds a tar archive in the ustar interchange format (POSIX.1-2017, pax). */
export function tar(entries: readonly Entry[]): Buffer {
  return Buffer.concat([...entries.flatMap(tarRecord), Buffer.alloc(TAR_END_BYTES)])
}

function tarRecord(entry: Entry): Uint8Array[] {
  const content = Buffer.from(entry.content ?? '')
  const { mode = 0o644, size = content.length } = entry
  return [ustarHeader({ ...entry, mode, size }), content, tarPadding(content.length)]
}

export const folder = (path: string, more: Partial<Entry> = {}): Entry => {
  return { path, flag: '5', mode: 0o755, ...more }
}
export const link = (path: string, target: string): Entry => ({ path, flag: '2', target })
export const hardLink = (path: string, target: string): Entry => ({ path, flag: '1', target })

export interface ContainerInit {
  readonly layers: readonly (readonly Entry[])[]
  /** The `config` field of the image's configuration. */
  readonly config?: object
  readonly architecture?: string
  /**
   * Compresses a layer for the archive.
   * @default gzip
   */
  readonly pack?: (layer: Buffer) => Buffer
  /** Corrupts the blobs before they are archived, without updating their digests. */
  readonly damage?: (blobs: Map<string, Buffer>) => void
}

export const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex')
export const GO_ARCHITECTURE: string = process.arch === 'x64' ? 'amd64' : 'arm64'

function configOf(
  { config = {}, architecture = GO_ARCHITECTURE }: ContainerInit,
  layers: Buffer[],
) {
  const diff_ids = layers.map((layer) => `sha256:${sha256(layer)}`)
  const rootfs = { type: 'layers', diff_ids }
  return Buffer.from(JSON.stringify({ os: 'linux', architecture, config, rootfs }))
}

export interface Part {
  readonly mediaType: string
  readonly digest: string
  readonly size: number
}

export interface Image {
  readonly manifest: Part
  readonly config: Part
  readonly layers: readonly Part[]
}

/** A collection of image blobs. */
export class Blobs {
  /** The blobs by hexadecimal digest. Each comes after those that it references. */
  readonly contents: Map<string, Buffer> = new Map()

  add(content: Buffer, type: string): Part {
    this.contents.set(sha256(content), content)
    const mediaType = `application/vnd.oci.image.${type}`
    return { mediaType, digest: `sha256:${sha256(content)}`, size: content.length }
  }

  get({ digest }: Part): Buffer {
    return this.contents.get(digest.replace('sha256:', '')) ?? Buffer.alloc(0)
  }

  document(type: 'manifest' | 'index', fields: object): Part {
    return this.add(Buffer.from(JSON.stringify({ schemaVersion: 2, ...fields })), `${type}.v1+json`)
  }

  image(init: ContainerInit): Image {
    const plain = init.layers.map(tar)
    const config = this.add(configOf(init, plain), 'config.v1+json')
    const layers = plain.map((one) => this.add((init.pack ?? gzipSync)(one), 'layer.v1.tar+gzip'))
    return { config, layers, manifest: this.document('manifest', { config, layers }) }
  }

  /** Returns the entries of an OCI image layout (image-spec 1.1). */
  layout(manifests: readonly object[] | null): Entry[] {
    return [
      { path: 'oci-layout', content: '{"imageLayoutVersion":"1.0.0"}' },
      { path: 'index.json', content: JSON.stringify({ schemaVersion: 2, manifests }) },
      ...[folder('blobs/'), folder('blobs/sha256/')],
      ...[...this.contents].map(([digest, content]) => ({
        path: `blobs/sha256/${digest}`,
        content,
      })),
    ]
  }
}

/** Adds a platform to a descriptor, as an image index lists it. */
export function forMachine(
  part: Part,
  architecture: string = GO_ARCHITECTURE,
  variant?: string,
): object {
  return { ...part, platform: { os: 'linux', architecture, variant } }
}

export function ociArchive(init: ContainerInit): Buffer {
  const blobs = new Blobs()
  // Like Docker, nest an index of the architectures in an index of the images.
  const index = blobs.document('index', { manifests: [forMachine(blobs.image(init).manifest)] })
  init.damage?.(blobs.contents)
  return tar(blobs.layout([index]))
}

/** Builds an archive as `docker save` did before version 25: equal layers link to the first. */
export function dockerArchive(init: ContainerInit): Buffer {
  const layers = init.layers.map(tar)
  const names = layers.map((_layer, index) => `${index}/layer.tar`)
  const manifest = [{ Config: 'config.json', RepoTags: ['test:latest'], Layers: names }]
  return tar([
    ...layers.map((content, index): Entry => {
      const first = layers.findIndex((one) => one.equals(content))
      const path = names[index] ?? ''
      return first === index ? { path, content } : link(path, `../${names[first]}`)
    }),
    { path: 'config.json', content: configOf(init, layers) },
    { path: 'manifest.json', content: JSON.stringify(manifest) },
  ])
}
