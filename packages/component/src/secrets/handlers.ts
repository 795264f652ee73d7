import type { AbortOptions } from '@mycelium/interface'
import type { InputOf } from '../command-spec.ts'
import type { KnownSecret } from '../core/known-secrets.ts'
import { ConflictError, UsageError } from '../errors.ts'
import { requireFullNode } from '../full-node.ts'
import type { SECRET_COMMANDS } from './commands.ts'
import type { Context } from './context.ts'
import { SecretStore } from './store.ts'

interface Found {
  readonly store: SecretStore
  readonly key: string
  readonly secret: KnownSecret
}

/** Reads what revoked nodes know from the shared state. */
export async function listKnown(context: Context, options: AbortOptions): Promise<KnownSecret[]> {
  return (await find(context, options)).map(({ secret }) => secret)
}

/** Accepts the chosen secrets, or none if one is refused, and returns them. */
export async function accept(
  context: Context,
  { ids, all }: InputOf<(typeof SECRET_COMMANDS)['secrets.accept']>,
  options: AbortOptions,
): Promise<KnownSecret[]> {
  requireFullNode(context, 'accept secrets')
  if (all === ids.length > 0) throw new UsageError('give either the secrets to accept, or --all')
  const found = await find(context, options)
  const isNamed = ({ secret }: Found, id: string): boolean =>
    id === secret.id || id === secret.content
  const unknown = ids.find((id) => !found.some((one) => isNamed(one, id)))
  if (unknown !== undefined)
    throw new UsageError(`no revoked node knows a secret ${unknown}: see mycelium secrets`)
  const chosen = found.filter((one) => all || ids.some((id) => isNamed(one, id)))
  for (const { store, secret } of chosen) {
    if (!secret.isCompromised || !store.secret.spec.contents[secret.content]?.mustBeReplaced)
      continue
    throw new ConflictError(
      `a compromised node knows ${secret.title}, which cannot be accepted. To do: ${secret.fix}`,
    )
  }
  for (const { store, key, secret } of chosen) {
    const accepted = (entry: object): object =>
      store.secret.knownToRevoked(context, entry).some(({ id }) => id === secret.id)
        ? store.secret.accept(context, entry, [secret.content])
        : entry
    await store.change(key, accepted, options)
  }
  return chosen.map(({ secret }) => secret)
}

async function find(context: Context, options: AbortOptions): Promise<Found[]> {
  const lists = ((await context.declaredSecrets?.()) ?? []).map(async (kind) => {
    const store = new SecretStore(context, kind)
    return (await store.list(options)).flatMap(({ key, entry }) =>
      kind.knownToRevoked(context, entry).map((secret) => ({ store, key, secret })),
    )
  })
  return (await Promise.all(lists)).flat()
}
