/** Pulls and loads images into the engine. This happens before any running service is touched. */
import { parseImageReference } from '@mycelium/images'
import { failureMessage } from '../../core/apply/failure-message.ts'
import { type WantedImage, withTag } from '../../core/apply/guest-model.ts'
import type { ImageArchive, ProjectLogin } from '../../core/model/project-source.ts'
import { type PullMessage, PullProgress } from '../../core/engine-api/pull-progress.ts'
import { ComposeFailedError, EngineRefusedError } from '../../errors.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'
import type { Notes } from '../api/notes.ts'

interface Image {
  readonly Id: string
  /** Empty unless the image came from a registry. */
  readonly RepoDigests: readonly string[]
}

export async function findImage(api: EngineApi, name: string): Promise<Image | undefined> {
  return await api
    .json<Image>(`GET /images/${encodeURIComponent(name)}/json`)
    .catch(unless(400, 404))
}

/** Returns a `catch` handler that turns an engine error into a message with a remedy. */
export function failing(what: string, advice: { remedy?: string } = {}): (error: unknown) => never {
  return (cause) => {
    if (!(cause instanceof EngineRefusedError)) throw cause
    throw new ComposeFailedError(failureMessage(what, { said: cause.message, ...advice }), {
      cause,
    })
  }
}

/** True if all image names of an archive still refer to the images that it loaded. */
export async function isLoaded(
  api: EngineApi,
  archive: ImageArchive,
  notes: Notes,
): Promise<boolean> {
  const ids = Object.entries(notes.archives[archive.sha256] ?? {})
  for (const [name, id] of ids) if ((await findImage(api, name))?.Id !== id) return false
  return ids.length > 0
}

/** Loads an archive, and returns its image ids by name. */
export async function loadArchive(
  api: EngineApi,
  file: string,
  tar: AsyncIterable<Uint8Array>,
): Promise<Record<string, string>> {
  const ids: Record<string, string> = {}
  try {
    for await (const { stream = '' } of api.messages<{ stream?: string }>('POST /images/load', {
      tar,
    })) {
      const name = /^Loaded image(?: ID)?: (\S+)/.exec(stream)?.[1]
      if (name !== undefined) ids[name] = (await findImage(api, name))?.Id ?? ''
    }
    if (Object.keys(ids).length === 0) throw new EngineRefusedError('it holds no image')
  } catch (error) {
    failing(`archive ${file} cannot be loaded`, { remedy: 'Make it with docker save' })(error)
  }
  return ids
}

/** Makes a name refer to an image. */
export async function tagImage(
  api: EngineApi,
  { name, id }: Record<'name' | 'id', string>,
): Promise<void> {
  await api.call(`POST /images/${id}/tag`, { query: { repo: withTag(name) } })
}

interface Pulling {
  readonly logins: readonly ProjectLogin[]
  readonly onProgress: (line: string) => void
}

/** Pulls the image that a name has in its registry, and returns its id. No tag moves. */
export async function pullUntagged(
  api: EngineApi,
  image: WantedImage,
  pulling: Pulling,
): Promise<string> {
  const reference = await resolveTag(api, image.name, pulling.logins)
  return await pullReference(api, image, { ...pulling, reference })
}

/**
 * Returns the repository of a name with the digest that its tag has in the registry. The engine
 * asks for the digest, and then fetches the manifest, but no layer.
 */
export async function resolveTag(
  api: EngineApi,
  name: string,
  logins: readonly ProjectLogin[],
): Promise<string> {
  const { Descriptor } = await api
    .json<{ Descriptor: { digest: string } }>(
      `GET /distribution/${encodeURIComponent(withTag(name))}/json`,
      { headers: authHeaders(name, logins) },
    )
    .catch(failing(`image ${name} cannot be pulled`))
  return `${name.replace(/(?::[^/@]*)?(?:@.*)?$/, '')}@${Descriptor.digest}`
}

/** Pulls an image by its digest, unless the guest has it, and returns its id. */
export async function pullReference(
  api: EngineApi,
  image: WantedImage,
  pulling: Pulling & { readonly reference: string },
): Promise<string> {
  const { reference } = pulling
  const found = await findImage(api, reference)
  if (found) return found.Id
  await pull(api, image, pulling)
  return (await api.json<Image>(`GET /images/${encodeURIComponent(reference)}/json`)).Id
}

/** Pulls an image by its name, or by `reference` if that is given. */
export async function pull(
  api: EngineApi,
  { name, platform, policy }: WantedImage,
  { logins, onProgress, reference = withTag(name) }: Pulling & { readonly reference?: string },
): Promise<void> {
  if (policy === 'never') {
    throw new ComposeFailedError(
      `image ${name} is missing, and never pulled: bring it as an archive`,
    )
  }
  onProgress(`pulling ${name}`)
  const ask = {
    query: { fromImage: reference, platform },
    headers: authHeaders(name, logins),
  }
  const progress = new PullProgress()
  try {
    for await (const message of api.messages<PullMessage>('POST /images/create', ask)) {
      const line = progress.take(message)
      if (line !== undefined) onProgress(`pulling ${name}: ${line}`)
    }
  } catch (error) {
    failing(`image ${name} cannot be pulled`)(error)
  }
}

function authHeaders(name: string, logins: readonly ProjectLogin[]): Record<string, string> {
  const login = logins.find(({ registry }) => registry === parseImageReference(name).registry)
  // The engine expects base64url with padding.
  const auth = base64(JSON.stringify(login ? credentialsOf(login) : {}))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
  return { 'x-registry-auth': auth }
}

/** Returns Docker's `config.json`, with which builds pull their base images. */
export function dockerConfig(logins: readonly ProjectLogin[]): string {
  const auths = logins.map(
    (login) =>
      [
        login.registry === 'docker.io' ? 'https://index.docker.io/v1/' : login.registry,
        'user' in login
          ? { auth: base64(`${login.user}:${login.password}`) }
          : credentialsOf(login),
      ] as const,
  )
  return JSON.stringify({ auths: Object.fromEntries(auths) })
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')

function credentialsOf(login: ProjectLogin): object {
  return 'user' in login
    ? { username: login.user, password: login.password }
    : { identitytoken: login.identityToken }
}
