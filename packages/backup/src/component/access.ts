/** Seals the passphrase and the login of the target, so that only full nodes can read them. */
import {
  fullNodeHolders,
  openSharedKey,
  type SharedKey,
  shareKey,
} from '@mycelium/component/records'
import * as z from 'zod'
import { login } from './commands.ts'
import type { Context } from './context.ts'
import type { Target } from './store.ts'

export const access = z.object({ url: z.string(), passphrase: z.string(), login: login.optional() })

/** All that opens a repository. */
export type Access = z.output<typeof access>

type Sealed = Pick<Target, 'revision' | 'keys'>

/** Returns the nodes that should hold the secrets. */
export function holdersOf({ membership }: Context, { keys }: Sealed): string[] {
  return fullNodeHolders(membership, keys)
}

/** Returns the sealed copies for exactly those nodes. Copies that exist are kept. */
export function sealAccess(context: Context, target: Sealed, secrets: Access): Target['keys'] {
  const { passphrase, login } = secrets
  const bytes = Buffer.from(JSON.stringify({ passphrase, login }))
  return shareKey(bytes, sharedKeyOf(target), holdersOf(context, target))
}

/** @throws {NotReadyError} if the secrets are not sealed for this node */
export function openAccess({ membership, seed }: Context, target: Target): Access {
  const bytes = openSharedKey(sharedKeyOf(target), { self: membership.node, seed }, 'the backups')
  return access.parse({ ...JSON.parse(Buffer.from(bytes).toString()), url: target.url })
}

function sharedKeyOf({ revision, keys }: Sealed): SharedKey {
  return { purpose: `access to backups ${revision}`, copies: keys }
}
