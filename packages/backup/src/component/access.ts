/** Seals the passphrase and the login of the target, so that only full nodes can read them. */
import type { SealInit } from '@mycelium/component/records'
import * as z from 'zod'
import { login } from './commands.ts'
import type { Context } from './context.ts'
import { TARGET_SECRET } from './secret.ts'
import type { Target } from './store.ts'

export const access = z.object({ url: z.string(), passphrase: z.string(), login: login.optional() })

/** All that opens a repository. */
export type Access = z.output<typeof access>

/** Returns the target with the secrets sealed for the full nodes. */
export function sealAccess(
  context: Context,
  target: Target,
  { passphrase, login }: Access,
  init: SealInit<Target>,
): Target {
  const bytes = Buffer.from(JSON.stringify({ passphrase, login }))
  return TARGET_SECRET.seal(context, target, bytes, init)
}

/** @throws {NotReadyError} if the secrets are not sealed for this node */
export function openAccess(context: Context, target: Target): Access {
  const secrets = JSON.parse(TARGET_SECRET.open(context, target).toString()) as object
  return access.parse({ ...secrets, url: target.url })
}
