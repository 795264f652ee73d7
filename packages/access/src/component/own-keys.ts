/** The key with which a caller has come, and the keys that it manages. */
import { type ActorOptions, UsageError } from '@mycelium/component'
import { type Accounts, grantsOf, type Key, validKeys } from '../core/accounts.ts'
import { isBrowser } from '../core/browser-keys.ts'
import { hasRole, NETWORK } from '../core/grants.ts'
import { keyOf } from './authentication.ts'
import type { Context } from './context.ts'

export function ownKey(context: Context, now: Accounts, { actor }: ActorOptions): Key {
  if (actor) return keyOf(context, now, actor.keyHash)
  throw new UsageError('the local socket has no login, and may do everything: give --context')
}

/** Returns the keys that a caller may see and revoke: all, those of its person, or itself. */
export function managedKeys(context: Context, now: Accounts, options: ActorOptions): Key[] {
  const keys = validKeys(now, context.clock.unixMs())
  const own = options.actor && ownKey(context, now, options)
  if (own === undefined || hasRole(grantsOf(now, own), NETWORK, 'admin')) return keys
  return own.kind === 'login' && !isBrowser(own)
    ? keys.filter(({ person }) => person === own.person)
    : [own]
}
