/** Finds the registry credentials for a deploy. */
import { UsageError } from '@mycelium/component'
import { type CommandContext, readPassword } from '@mycelium/component/cli'
import { findSavedLogin } from '@mycelium/vms/cli'
import { referenceOf } from '../../../read/find-images.ts'
import type { ReadProjectInit } from '../../../read/read-init.ts'
import type { ProjectOptions } from './options.ts'

/** Parses `--login`. The user name may be an email address. */
export function namedLogin({
  login,
  passwordFile,
}: ProjectOptions): { readonly user: string; readonly registry: string } | undefined {
  if (login === undefined) {
    if (passwordFile !== undefined) throw new UsageError('--password-file needs --login')
    return undefined
  }
  const [, user, host] = /^([^:]+)@(localhost|[^@/]*[.:][^@/]*)$/.exec(login) ?? []
  const registry = referenceOf(`${host}/image`)?.registry
  if (user && registry) return { user, registry }
  throw new UsageError('--login must be USER@REGISTRY, as ann@docker.io, without a password')
}

/** Returns a function that finds an image's credentials: from `--login`, or else the saved ones. */
export function loginFinder(
  options: ProjectOptions,
  { signal, note }: CommandContext,
): NonNullable<ReadProjectInit['findLogin']> {
  const named = namedLogin(options)
  return async (image) => {
    if (named?.registry !== image.registry)
      return (await findSavedLogin(image, { env: process.env, signal, note }))?.login
    return { user: named.user, password: await readNamedPassword(options, { signal }) }
  }
}

/** Reads the password of `--login`. */
export async function readNamedPassword(
  { passwordFile: file }: ProjectOptions,
  { signal }: Pick<CommandContext, 'signal'>,
): Promise<string> {
  const source = { flag: '--password-file', file, variable: 'MYCELIUM_PASSWORD_FILE' }
  return (await readPassword({ what: 'password', ...source }, { signal })).reveal()
}
