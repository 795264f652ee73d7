/**
 * A shared key is a secret in a record of the shared state, sealed once for each node that may use
 * it. Any holder can seal it for a node that joins later.
 */
import { isRevoked, type Membership, openSealed, sealForNode } from '@mycelium/identity'
import { NotReadyError } from '../errors.ts'

/** The sealed copies of a shared key in base64, by the id of the node that can open each. */
export type SealedCopies = Readonly<Record<string, string>>

export interface SharedKey {
  /** What the key is for. A copy opens only for the purpose with which it was sealed. */
  readonly purpose: string
  readonly copies: SealedCopies
}

/**
 * Returns the nodes that should hold a key: its present holders, then the `wanted` ones. Only
 * revoked nodes lose their copy, because this node may not have heard of a new holder yet.
 */
export function keyHolders(
  copies: SealedCopies,
  wanted: readonly string[],
  isRevoked: (node: string) => boolean,
): string[] {
  return [...new Set([...Object.keys(copies), ...wanted])].filter((node) => !isRevoked(node))
}

/** Returns the {@link keyHolders} of a key that all full nodes should have. */
export function fullNodeHolders(membership: Membership, copies: SealedCopies): string[] {
  const { authorities = [] } = membership.status().network ?? {}
  return keyHolders(copies, authorities, (node) => isRevoked(membership, node))
}

/** Returns copies of `secret` for exactly these holders. Copies that exist are kept as they are. */
export function shareKey(
  secret: Uint8Array,
  { purpose, copies }: SharedKey,
  holders: readonly string[],
): Record<string, string> {
  const copyFor = (node: string): string =>
    copies[node] ?? Buffer.from(sealForNode(secret, { node, purpose })).toString('base64')
  return Object.fromEntries(holders.map((node) => [node, copyFor(node)]))
}

/**
 * Opens one sealed copy with the private key (`seed`) of its holder.
 *
 * @throws `ERR_IDENTITY_DOCUMENT`: the copy is damaged, or is for another node or purpose
 */
export function openKeyCopy(
  copy: string,
  holder: { readonly seed: Uint8Array; readonly purpose: string },
): Uint8Array {
  return openSealed(Buffer.from(copy, 'base64'), holder)
}

/**
 * Opens this node's copy of a shared key, and throws as {@link openKeyCopy} does.
 *
 * @param owner - what the key belongs to, for the error message: `volume data`
 * @throws {NotReadyError} `ERR_NODE_NOT_READY`: no holder has sealed it for this node yet
 */
export function openSharedKey(
  { purpose, copies }: SharedKey,
  { self, seed }: { readonly self: string; readonly seed: Uint8Array },
  owner: string,
): Uint8Array {
  const copy = copies[self]
  if (copy !== undefined) return openKeyCopy(copy, { seed, purpose })
  throw new NotReadyError(`this node has not got the key of ${owner} yet`, {
    fix: 'try again while a full node that has the key is running',
  })
}
