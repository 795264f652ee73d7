/**
 * Parses the JSON documents of a container image: those of the OCI (image-spec 1.1), and the
 * `manifest.json` of `docker save`.
 */
import type { GuestArchitecture } from './architecture.ts'
import { Refusal } from './refusal.ts'

/** The maximum size of a document. Registries accept no larger ones. */
export const DOCUMENT_BYTES_MAX = 4_194_304
/** The maximum number of layers. Docker itself refuses more than 127. */
export const LAYERS_MAX = 512

/** An OCI descriptor: the type, digest and size of a part of the image. */
export interface Descriptor {
  readonly mediaType: string
  /** SHA-256 in hexadecimal. */
  readonly digest: string
  readonly bytes: number
}

export interface ContainerConfig {
  /** The SHA-256 of each uncompressed layer, in hexadecimal. */
  readonly layerDigests: readonly string[]
  readonly entrypoint: readonly string[]
  readonly command: readonly string[]
  readonly environment: readonly string[]
  /** The `USER` of the Dockerfile. It may be empty. */
  readonly user: string
  /** The working directory. It may be empty. */
  readonly directory: string
}

/** Go's names for the architectures. */
const ARCHITECTURES = { x86_64: 'amd64', aarch64: 'arm64' } as const

/** Returns a guest's platform as registries and messages name it. */
export function platformOf(architecture: GuestArchitecture): string {
  return `linux/${ARCHITECTURES[architecture]}`
}

/** An entry of an index: an image or a nested index. */
export interface IndexEntry extends Descriptor {
  /** The platform, as in {@link platformOf}. If absent, only the image's configuration has it. */
  readonly platform?: string
  /** The CPU feature level, as in amd64/v3. Fewer CPUs support higher levels. */
  readonly level: number
  /** The image's name. It may be empty. */
  readonly tag: string
}

/**
 * @returns undefined if the document is not an index
 * @throws {Refusal}
 */
export function readIndex(bytes: Uint8Array): readonly IndexEntry[] | undefined {
  const { manifests } = document(bytes)
  if (manifests === undefined) return undefined
  return list(manifests ?? [], 'manifests').map((one) => {
    const { platform, annotations } = object(one, 'manifests')
    const machine = object(platform ?? {}, 'platform')
    const notes = object(annotations ?? {}, 'annotations')
    const tag = notes['io.containerd.image.name'] ?? notes['org.opencontainers.image.ref.name']
    const name = platformIn(machine)
    const variant = text(machine['variant'] ?? '', 'variant')
    return {
      ...descriptor(one, 'manifests'),
      ...(name !== undefined && { platform: name }),
      // amd64/v1 and arm64/v8 are the baselines.
      level: /^v[18]$/.test(variant) ? 0 : Number(variant.slice(1)) || 0,
      tag: text(tag ?? '', 'annotations'),
    }
  })
}

/**
 * @returns a configuration's platform, as in {@link platformOf}, if it has one
 * @throws {Refusal}
 */
export function readPlatform(config: Uint8Array): string | undefined {
  return platformIn(document(config))
}

function platformIn({ os, architecture }: Fields): string | undefined {
  const name = text(architecture ?? '', 'architecture')
  if (name === '') return undefined
  const known = name === 'x86_64' || name === 'aarch64' ? ARCHITECTURES[name] : name
  return `${text(os ?? '', 'os') || 'linux'}/${known}`
}

/** False for signatures, charts and SBOMs, which registries and indexes store like images. */
export function isImage({ config, layers }: Manifest): boolean {
  const isOfOthers = /^application\/vnd\.(?!oci\.image\.|docker\.)/.test(config.mediaType)
  return !isOfOthers && !layers.some(({ mediaType }) => mediaType.endsWith('json'))
}

export interface Manifest {
  readonly config: Descriptor
  readonly layers: readonly Descriptor[]
}

/** @throws {Refusal} */
export function readManifest(bytes: Uint8Array): Manifest {
  const { config, layers, schemaVersion } = document(bytes)
  if (schemaVersion === 1) throw new Refusal('its manifest is of schema 1: build or push it again')
  return {
    config: descriptor(config, 'config'),
    layers: layerList(layers).map((one) => descriptor(one, 'layers')),
  }
}

/** An entry of `manifest.json`, with the names of an image's files in the archive. */
export interface DockerManifest {
  readonly config: string
  readonly layers: readonly string[]
  /** The image's name. It may be empty. */
  readonly tag: string
}

/**
 * @returns undefined if the document is not a list, as in podman's `docker-dir`
 * @throws {Refusal}
 */
export function readDockerManifest(bytes: Uint8Array): readonly DockerManifest[] | undefined {
  const images = parse(bytes) ?? []
  if (!Array.isArray(images)) return undefined
  return images.map((image) => {
    const { Config: config, Layers: layers, RepoTags: tags } = object(image, 'manifest.json')
    return {
      config: text(config, 'Config'),
      layers: layerList(layers ?? []).map((one) => text(one, 'Layers')),
      tag: texts(tags, 'RepoTags')[0] ?? '',
    }
  })
}

/** @throws {Refusal} */
export function readConfig(bytes: Uint8Array): ContainerConfig {
  const { rootfs, config } = document(bytes)
  const runs = object(config ?? {}, 'config')
  return {
    layerDigests: layerList(object(rootfs, 'rootfs')['diff_ids']).map((one) =>
      digest(one, 'diff_ids'),
    ),
    entrypoint: texts(runs['Entrypoint'], 'Entrypoint'),
    command: texts(runs['Cmd'], 'Cmd'),
    environment: texts(runs['Env'], 'Env'),
    user: text(runs['User'] ?? '', 'User'),
    directory: text(runs['WorkingDir'] ?? '', 'WorkingDir'),
  }
}

type Fields = Readonly<Record<string, unknown>>

function parse(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
  } catch (cause) {
    throw new Refusal('one of its documents is not JSON', { cause })
  }
}

function document(bytes: Uint8Array): Fields {
  return object(parse(bytes), 'a document')
}

function object(value: unknown, name: string): Fields {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields
  throw new Refusal(`${name} is not an object`)
}

function list(value: unknown, name: string): readonly unknown[] {
  if (Array.isArray(value)) return value
  throw new Refusal(`${name} is not a list`)
}

function layerList(value: unknown): readonly unknown[] {
  const layers = list(value, 'layers')
  if (layers.length <= LAYERS_MAX) return layers
  throw new Refusal(`it has ${layers.length} layers, more than ${LAYERS_MAX}`)
}

function text(value: unknown, name: string): string {
  if (typeof value === 'string') return value
  throw new Refusal(`${name} is not a string`)
}

/** Reads a list of strings. An absent or null value is an empty list. */
function texts(value: unknown, name: string): string[] {
  return list(value ?? [], name).map((one) => text(one, name))
}

function digest(value: unknown, name: string): string {
  const hexadecimal = /^sha256:([0-9a-f]{64})$/.exec(text(value, name))?.[1]
  if (hexadecimal === undefined) throw new Refusal(`${name} has a digest other than SHA-256`)
  return hexadecimal
}

function descriptor(value: unknown, name: string): Descriptor {
  const { mediaType, digest: sum, size } = object(value, name)
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0) {
    throw new Refusal(`${name} has an invalid size`)
  }
  return { mediaType: text(mediaType ?? '', name), digest: digest(sum, name), bytes: size }
}
