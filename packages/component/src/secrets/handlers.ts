import type { AbortOptions } from '@mycelium/interface'
import type { InputOf, ResultOf } from '../commands/command-spec.ts'
import { type KnownSecret, printedIdOf } from '../core/known-secrets.ts'
import { nodeIdsIn, type NodeNames } from '../core/node-names.ts'
import { ConflictError, UsageError } from '../errors.ts'
import { requireFullNode } from '../toolkit/full-node.ts'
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

/** Returns the result of a command, which has the names of the nodes beside the secrets. */
export async function withNames(
  context: Context,
  secrets: KnownSecret[],
  options: AbortOptions,
): Promise<ResultOf<(typeof SECRET_COMMANDS)['secrets.list']>> {
  const names = await readNames(context, secrets, options)
  return { secrets, ...(names.size > 0 && { names: Object.fromEntries(names) }) }
}

async function readNames(
  context: Context,
  secrets: readonly KnownSecret[],
  options: AbortOptions,
): Promise<NodeNames> {
  const names = new Map<string, string>()
  const mentioned = secrets.flatMap(({ nodes, name = '' }) => [...nodes, ...nodeIdsIn(name)])
  for (const node of new Set(mentioned)) {
    const name = await context.lastNameOf?.(node, options)
    if (name !== undefined) names.set(node, name)
  }
  return names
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
  const known = found.map(({ secret }) => secret)
  const names = await readNames(context, known, options)
  const isNamed = ({ secret }: Found, id: string): boolean =>
    [secret.id, printedIdOf(secret, names), secret.content].includes(id)
  const unknown = ids.find((id) => !found.some((one) => isNamed(one, id)))
  if (unknown !== undefined)
    throw new UsageError(`no revoked node knows a secret ${unknown}: see mycelium secrets`)
  const chosen = found.filter((one) => all || ids.some((id) => isNamed(one, id)))
  for (const { store, secret } of chosen) {
    if (!secret.isCompromised || !store.secret.spec.contents[secret.content]?.mustBeReplaced)
      continue
    throw new ConflictError(`a compromised node knows ${secret.title}, which cannot be accepted`, {
      remedy: secret.fix,
    })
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
  const lists = (await context.declaredSecrets()).map(async (kind) => {
    const store = new SecretStore(context, kind)
    return (await store.list(options)).flatMap(({ key, entry }) =>
      kind.knownToRevoked(context, entry).map((secret) => ({ store, key, secret })),
    )
  })
  return (await Promise.all(lists)).flat()
}
