/**
 * Implements `image pull`. The CLI downloads and the daemon imports, so the daemon never sees
 * credentials. See ADR 0022.
 */
import { codeOf, NotReadyError, UsageError } from '@mycelium/component'
import {
  type ActionContext,
  checkArgument,
  type CommandContext,
  readPassword,
} from '@mycelium/component/cli'
import {
  ImageExistsError,
  ImagePullError,
  type ImageReference,
  parseImageReference,
  pullImage,
  type RegistryLogin,
} from '@mycelium/images'
import { advise } from '@mycelium/interface/errors'
import { execute, type CommandResult } from '../commands.ts'
import { imageName } from '../images/commands.ts'
import { openIncoming } from '../images/incoming.ts'
import { findSavedLogin } from './saved-login.ts'
import { importIncoming } from '../images/upload.ts'

export interface PullOptions {
  readonly as?: string
  readonly disk?: number
  readonly user?: string
  readonly passwordFile?: string
  readonly plainHttp?: true
}

/**
 * Pulls and imports an image.
 * @returns the image, and its permanent reference (by digest) in the registry
 */
export async function pullAndImport(
  origin: string,
  given: PullOptions,
  context: ActionContext,
): Promise<CommandResult<'image.import'> & { readonly source: string }> {
  const { paths, signal, progress } = context
  const reference = referenceOf(origin)
  const name = given.as === undefined ? nameOf(reference) : checkArgument(given.as, imageName)
  // Check the name before downloading gigabytes.
  const { images } = await execute('image.list', {}, { paths, signal })
  if (images.some((image) => image.name === name)) {
    const error = new ImageExistsError(name)
    throw Object.assign(error, advise(error.message, 'remove it, or give --as NAME'))
  }
  const login = await loginFor(reference, given, context)
  await using incoming = await openIncoming(paths.dataFolder, signal)
  const { name: file, path: folder } = incoming.reserve()
  const init = { folder, isPlainHttp: given.plainHttp === true, onProgress: progress, signal }
  const { digest } = await pullImage(origin, { ...init, ...(login && { login }) }).catch(
    (cause: unknown) => {
      if (codeOf(cause) === 'ENOSPC') {
        throw new NotReadyError(
          `${origin} is not pulled: the disk of ${paths.dataFolder} is full`,
          { cause },
        )
      }
      const fix = cause instanceof ImagePullError && fixFor(cause, login)
      if (fix) Object.assign(cause, advise(cause.message, fix))
      throw cause
    },
  )
  const input = { name, file, origin, ...(given.disk && { spareMebibytes: given.disk }) }
  const { image } = await importIncoming(input, { paths, signal })
  return { image, source: `${reference.registry}/${reference.repository}@${digest}` }
}

function fixFor({ problem }: ImagePullError, login: RegistryLogin | undefined): string | undefined {
  if (problem === 'plain-http') return 'give --plain-http, if you trust the network on the way'
  if (problem !== 'login') return undefined
  if (login && 'password' in login && /^(["']).*\1$/.test(login.password)) {
    return 'leave out the quotes around the password, unless they are part of it'
  }
  return 'check the name; log in with --user USER or docker login'
}

function referenceOf(origin: string): ImageReference {
  try {
    return parseImageReference(origin)
  } catch (cause) {
    throw new UsageError(`the ${(cause as TypeError).message}`, { cause })
  }
}

function nameOf({ repository }: ImageReference): string {
  const name = repository.replace(/.*\//, '').replaceAll(/[._]+/g, '-')
  if (imageName.safeParse(name).success) return name
  throw new UsageError(`no image can be called ${name} here: give --as NAME`)
}

async function loginFor(
  reference: ImageReference,
  { user, passwordFile: file }: PullOptions,
  { signal, note, progress }: CommandContext,
): Promise<RegistryLogin | undefined> {
  if (user !== undefined) {
    if (user.includes(':')) throw new UsageError('--user takes no password: give --password-file')
    const source = { flag: '--password-file', file, variable: 'MYCELIUM_PASSWORD_FILE' }
    const password = await readPassword({ what: 'password', ...source }, { signal })
    return { user, password: password.reveal() }
  }
  if (file !== undefined) throw new UsageError('--password-file needs --user')
  const saved = await findSavedLogin(reference, { env: process.env, signal, note })
  if (saved) progress(`using the credentials for ${reference.registry} from ${saved.file}`)
  return saved?.login
}
