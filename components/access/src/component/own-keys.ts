/** The key with which a caller has come, and the keys that it manages. */
import { type ActorOptions, UsageError } from '@mycelium/component'
import { type Accounts, grantsOf, type Key, validKeys } from '../core/accounts.ts'
import { isBrowser } from '../core/browser-keys.ts'
import { delegationsIn, type HeldDelegation } from '../core/delegations.ts'
import { hasRole, NETWORK } from '../core/grants.ts'
import { keyOf } from './authentication.ts'
import type { Context } from './context.ts'

export function ownKey(context: Context, now: Accounts, { actor }: ActorOptions): Key {
  if (actor) return keyOf(context, now, actor.keyHash)
  throw new UsageError('the local socket has no login, and may do everything: give --context')
}

/** Returns the keys that a caller may see and revoke: all, those of its person, or itself. */
export function managedKeys(context: Context, now: Accounts, options: ActorOptions): Key[] {
  return validKeys(now, context.clock.unixMs()).filter(isManagedBy(context, now, options))
}

/** Returns the delegations of the keys that a caller manages. */
export function managedDelegations(
  context: Context,
  now: Accounts,
  options: ActorOptions,
): HeldDelegation[] {
  const isManaged = isManagedBy(context, now, options)
  return delegationsIn(now, context.clock.unixMs()).filter(({ key }) => isManaged(key))
}

function isManagedBy(context: Context, now: Accounts, options: ActorOptions) {
  const own = options.actor && ownKey(context, now, options)
  const isAdmin = own === undefined || hasRole(grantsOf(now, own), NETWORK, 'admin')
  return (key: Key): boolean =>
    isAdmin || (own.kind === 'login' && !isBrowser(own) ? key.person === own.person : key === own)
}
