/** What the commands that hand out grants and secrets share. */
import { type ResultOf, UsageError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { NAMESPACES_PREFIX, refuseUnknownNamespace } from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import type { Accounts } from '../../core/accounts.ts'
import { NETWORK, parseGrants } from '../../core/grants.ts'
import type { Commands } from '../commands.ts'
import type { Context } from '../context.ts'
import { ensureCa } from '../network-ca.ts'
import type { Reconciler } from '../reconciler.ts'
import { encodeToken, hashOf, newSecret } from '../tokens.ts'

export interface IssueDeps extends Context {
  readonly reconciler: Pick<Reconciler, 'untilListening'>
}

interface Issue {
  readonly name: string
  readonly ttlSeconds: number
  /** Adds the key, given its hash and expiry. It may throw to refuse. */
  readonly add: (now: Accounts, key: { hash: string; expiresAtMs: number }) => Partial<Accounts>
}

/** Stores a new key, and returns its token. The key is removed again if no node listens. */
export async function issue(
  deps: IssueDeps,
  { name, ttlSeconds, add }: Issue,
  options: AbortOptions,
): Promise<ResultOf<Commands['key.create']>> {
  const { store, clock, membership, reconciler } = deps
  const { certificate: ca } = await ensureCa(deps, options)
  const secret = newSecret()
  const key = { hash: hashOf(secret), expiresAtMs: Math.floor(clock.unixMs()) + ttlSeconds * 1_000 }
  await store.change((now) => add(now, key), options)
  const addresses = await reconciler.untilListening(options).catch(async (error: unknown) => {
    await store.change(({ keys }) => ({ keys: keys.filter(({ hash }) => hash !== key.hash) }), {})
    throw error
  })
  const network = membership.status().network?.name ?? ''
  return { name, secret, ca, token: encodeToken({ network, ca, secret, addresses }) }
}

/** Rejects with `ERR_NODE_USAGE` if a scope is given twice, or does not exist. */
export async function checkScopes(
  { store }: Context,
  grants: readonly string[],
  options: AbortOptions,
): Promise<void> {
  const scopes = [...parseGrants(grants).keys()]
  if (scopes.length < grants.length) throw new UsageError('give only one role for each namespace')
  for (const scope of scopes.filter((one) => one !== NETWORK && one !== DEFAULT_NAMESPACE)) {
    if (!(await store.namespaces.read(NAMESPACES_PREFIX + scope, options)))
      refuseUnknownNamespace(scope)
  }
}
