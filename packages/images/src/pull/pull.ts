import { mkdir, open, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { writeAll } from '@mycelium/disk'
import type { AbortOptions } from '@mycelium/interface'
import { hostArchitecture } from '../architecture.ts'
import type { GuestArchitecture } from '../core/architecture.ts'
import { parseImageReference } from '../core/image-reference.ts'
import type { Descriptor } from '../core/oci.ts'
import { Refusal } from '../core/refusal.ts'
import { ImagePullError, ImageRefusedError } from '../errors.ts'
import { sha256Of } from '../import/file-part.ts'
import { type FoundImage, ImageSearch } from '../import/image-search.ts'
import { measure } from '../import/workspace.ts'
import { QUOTA_BYTES_DEFAULT } from '../store/store.ts'
import { bodyOf, PullFailure } from './http.ts'
import { type RegistryLogin, Repository } from './repository.ts'

export interface PullInit extends AbortOptions {
  /** The directory to create, which must not exist. A failed pull removes it. */
  readonly folder: string
  /** @default none */
  readonly login?: RegistryLogin
  /**
   * Disables TLS, also for credentials.
   * @default false, but true for a loopback host without TLS
   */
  readonly isPlainHttp?: boolean
  /** @default this machine's architecture */
  readonly architecture?: GuestArchitecture
  /**
   * The maximum compressed size of all layers.
   * @default 64 GiB
   */
  readonly bytesMax?: number
  /**
   * The idle timeout of a request.
   * @default 60_000
   */
  readonly silenceMs?: number
  /**
   * The delay before a request's first retry. It doubles for each further one.
   * @default 1_000
   */
  readonly pauseMs?: number
  /** Called with a one-line message when a slow step begins. */
  readonly onProgress?: (line: string) => void
}

export interface PulledImage {
  /**
   * The digest that the name resolved to, as `sha256:...`. Append it after `@` to pin the image.
   */
  readonly digest: string
}

/** The maximum number of attempts per document or layer, as in Docker. */
export const TRIES_MAX = 5
/** The timeout is long because a caching registry may fetch a layer before it responds. */
export const SILENCE_MS_DEFAULT = 60_000
const PAUSE_MS_DEFAULT = 1_000
const OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
const ACCEPTED = [
  OCI_MANIFEST,
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.docker.distribution.manifest.v2+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  '*/*',
]
const BLOBS = 'blobs/sha256'

/**
 * Pulls a container image into a directory in the OCI layout, which a store can import.
 *
 * Rejects with `ERR_IMAGES_PULL`, with `ERR_IMAGES_REFUSED` if the image is damaged, too large or
 * for another platform, or with the error of {@link parseImageReference}.
 */
export async function pullImage(name: string, init: PullInit): Promise<PulledImage> {
  const { folder, login, isPlainHttp = false, silenceMs = SILENCE_MS_DEFAULT, signal } = init
  const reference = parseImageReference(name)
  await mkdir(folder, { mode: 0o700 })
  try {
    const settings = { login, isPlainHttp, silenceMs, ...(signal && { signal }) }
    const repository = new Repository(reference, settings)
    const { digest, image } = await findImage(repository, reference.version, init)
    await writeDocuments(folder, image)
    await fetchLayers(repository, image, init)
    return { digest }
  } catch (cause) {
    await rm(folder, { recursive: true, force: true })
    signal?.throwIfAborted()
    if (cause instanceof Refusal) throw new ImageRefusedError(name, cause.message, { cause })
    if (!(cause instanceof PullFailure)) throw cause
    throw new ImagePullError(
      { image: name, problem: cause.problem, reason: cause.message },
      { cause },
    )
  }
}

async function findImage(
  repository: Repository,
  version: string,
  init: PullInit,
): Promise<PulledImage & { readonly image: FoundImage }> {
  const accept = ACCEPTED.join(', ')
  const read = (path: string): Promise<Uint8Array> => {
    return withRetries(
      async () => await buffer(bodyOf(await repository.get(path, { accept }))),
      init,
    )
  }
  const top = await read(`manifests/${version}`)
  const digest = `sha256:${sha256Of(top)}`
  if (version.includes(':') && version !== digest) throw new Refusal(`the registry sends ${digest}`)
  const search = new ImageSearch(init.architecture ?? hostArchitecture(), (one, kind) => {
    return read(`${kind}/sha256:${one.digest}`)
  })
  const image = await search.within(top)
  if (!image) throw search.refusal()
  return { digest, image }
}

async function writeDocuments(folder: string, image: FoundImage): Promise<void> {
  const { manifestBytes, configBytes } = image
  await mkdir(join(folder, BLOBS), { recursive: true })
  for (const one of [manifestBytes, configBytes])
    await writeFile(join(folder, BLOBS, sha256Of(one)), one)
  const digest = `sha256:${sha256Of(manifestBytes)}`
  const manifests = [{ mediaType: OCI_MANIFEST, digest, size: manifestBytes.length }]
  await writeFile(join(folder, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }))
  await writeFile(join(folder, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }))
}

async function fetchLayers(
  repository: Repository,
  image: FoundImage,
  init: PullInit,
): Promise<void> {
  const { bytesMax = QUOTA_BYTES_DEFAULT, onProgress } = init
  const layers = [...new Map(image.layers.map((one) => [one.digest, one])).values()]
  const bytes = layers.reduce((sum, one) => sum + one.bytes, 0)
  if (bytes > bytesMax) throw new Refusal(`it has ${bytes} bytes, more than ${bytesMax}`)
  for (const [index, layer] of layers.entries()) {
    onProgress?.(`layer ${index + 1} of ${layers.length}: ${Math.ceil(layer.bytes / 2 ** 20)} MiB`)
    await fetchLayer(repository, layer, init)
  }
}

/** Downloads a layer, and resumes after a broken connection if the registry supports ranges. */
async function fetchLayer(
  repository: Repository,
  layer: Descriptor,
  init: PullInit,
): Promise<void> {
  const path = join(init.folder, BLOBS, layer.digest)
  await using file = await open(path, 'w')
  let at = 0
  await withRetries(async () => {
    if (at === layer.bytes) return
    const headers = at === 0 ? {} : { range: `bytes=${at}-` }
    const answer = await repository.get(`blobs/sha256:${layer.digest}`, headers)
    if (answer.status !== 206) at = 0
    for await (const chunk of bodyOf(answer, layer.bytes - at)) {
      await writeAll(file, chunk, at)
      at += chunk.length
    }
    if (at < layer.bytes)
      throw new PullFailure('passing', `${answer.url.host} sent a truncated layer`)
  }, init)
  const { digest } = await measure(path)
  if (digest !== layer.digest)
    throw new Refusal(`a layer has the digest ${digest}, not ${layer.digest}`)
}

async function withRetries<Value>(
  attempt: () => Promise<Value>,
  { pauseMs = PAUSE_MS_DEFAULT, onProgress, signal }: PullInit,
): Promise<Value> {
  for (let tries = 1; ; tries++) {
    try {
      return await attempt()
    } catch (error) {
      signal?.throwIfAborted()
      const isTransient = error instanceof PullFailure && error.problem === 'passing'
      if (!isTransient || tries === TRIES_MAX) throw error
      onProgress?.(`${error.message}; try ${tries + 1} of ${TRIES_MAX} follows`)
      await setTimeout(pauseMs * 2 ** (tries - 1), undefined, { signal })
    }
  }
}
