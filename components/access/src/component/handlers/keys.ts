import { type ActorOptions, ConflictError, ForbiddenError, UsageError } from '@mycelium/component'
import { type Accounts, callerNameOf, grantsOf, type Key } from '../../core/accounts.ts'
import { isBrowser } from '../../core/browser-keys.ts'
import { withDelegation } from '../../core/delegations.ts'
import { formatGrants, hasRole, parseGrants } from '../../core/grants.ts'
import type { HandlersOf } from '../commands.ts'
import type { Context } from '../context.ts'
import { managedDelegations, managedKeys, ownKey } from '../own-keys.ts'
import { hashOf, newSecret } from '../tokens.ts'
import { checkScopes, issue, type IssueDeps } from './issue.ts'
import { revoke } from './revoke.ts'

/** Returns the handlers of the `key` commands. */
export function keyHandlers(deps: IssueDeps): HandlersOf<'key'> {
  const { store } = deps
  return {
    'key.create': async ({ name: given, grants, ttlSeconds }, options) => {
      const makerIn = (now: Accounts): string | undefined =>
        options.actor && checkMaker(now, ownKey(deps, now, options), grants)
      const person = makerIn(await store.read(options))
      await checkScopes(deps, grants, options)
      const name = person === undefined ? given : `${person}/${given}`
      const add = (now: Accounts, key: Pick<Key, 'hash'>): Partial<Accounts> => {
        if (now.keys.some((one) => one.name === name))
          throw new ConflictError(`there is a key ${name} already`)
        return { keys: [...now.keys, { ...key, name, kind: 'api', person: makerIn(now), grants }] }
      }
      return await issue(deps, { name, ttlSeconds, add }, options)
    },
    'key.remove': ({ name: given }, options) => {
      const without = (now: Accounts): Accounts => {
        const all = [...managedKeys(deps, now, options), ...managedDelegations(deps, now, options)]
        // A person may name a key as in `key create`, without the prefix.
        const person = options.actor && ownKey(deps, now, options).person
        const [found] = [given, `${person ?? ''}/${given}`].flatMap((name) =>
          all.filter((one) => one.name === name),
        )
        if (found === undefined)
          throw new UsageError(`there is no key ${given}: see mycelium key list`)
        if ('key' in found) return withDelegation(now, found.purpose)
        return { ...now, keys: now.keys.filter(({ name }) => name !== found.name) }
      }
      return revoke(deps, without, options)
    },
    'key.list': async (_, options) => {
      const now = await store.read(options)
      const viewOf = (key: Key) => {
        const { name, kind, expiresAtMs } = key
        return { name, kind, expiresAtMs, grants: formatGrants(grantsOf(now, key)) }
      }
      const delegations = managedDelegations(deps, now, options).map(({ name, key }) => ({
        ...viewOf(key),
        ...{ name, kind: 'delegation', endsWith: key.name },
      }))
      return { keys: [...managedKeys(deps, now, options).map(viewOf), ...delegations] }
    },
  }
}

/** Returns the handlers of the commands that concern the caller's own key. */
export function loginHandlers(context: Context): HandlersOf<'access'> {
  const { store } = context
  const describe = (now: Accounts, key: Key) => ({
    name: callerNameOf(key),
    grants: formatGrants(grantsOf(now, key)),
  })
  const replace = (by: readonly Key[], options: ActorOptions) => {
    const replaced = (now: Accounts): Accounts => {
      const own = ownKey(context, now, options)
      return { ...now, keys: [...now.keys.filter((key) => key !== own), ...by] }
    }
    return revoke(context, replaced, options)
  }
  return {
    'access.login': async (_, options) => {
      const now = await store.read(options)
      const own = ownKey(context, now, options)
      if (own.kind !== 'invitation') return describe(now, own)
      const secret = newSecret()
      const [hash, { person }] = [hashOf(secret), own]
      const login: Key = {
        name: `${person}/login.${hash.slice(0, 8)}`,
        kind: 'login',
        hash,
        person,
      }
      await replace([login], options)
      return { ...describe(now, login), secret }
    },
    'access.logout': async (_, options) => {
      // An API key stays valid, because other machines may use it too.
      const { kind } = ownKey(context, await store.read(options), options)
      return kind === 'api' ? {} : await replace([], options)
    },
    'access.whoami': async (_, options) => {
      const now = (await store.tryRead()) ?? store.cached
      return describe(now, ownKey(context, now, options))
    },
  }
}

/** Returns the person who makes a key. An API key makes none, since that one could outlive it. */
function checkMaker(now: Accounts, maker: Key, grants: readonly string[]): string | undefined {
  if (maker.kind !== 'login') throw new ForbiddenError('only people may create keys')
  // Its keys would outlast a new password, which must shut out the thief of a browser's key.
  if (isBrowser(maker)) throw new ForbiddenError('a browser may not create keys')
  const held = grantsOf(now, maker)
  const lacking = [...parseGrants(grants)].find(([scope, role]) => !hasRole(held, scope, role))
  if (lacking === undefined) return maker.person
  throw new ForbiddenError(`${maker.person} lacks ${lacking.join('=')}, and so cannot grant it`)
}
