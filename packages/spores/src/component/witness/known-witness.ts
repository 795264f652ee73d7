import type { NodeContext } from '@mycelium/component'
import type { NetworkId } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { type OpenedPlace, openPlace } from '@mycelium/places'
import { openLogin, type PlaceRecord, readPlace, serversOf, type StoredPlace } from './store.ts'

export interface KnownPlace extends StoredPlace {
  readonly record: PlaceRecord
  readonly servers: readonly NodeId[]
  /** Absent: its log-in is not sealed for this node. */
  readonly place: OpenedPlace | undefined
}

/**
 * Reads a record, and opens its place unless that of `before` still serves.
 *
 * @throws it cannot be read, or names a kind of place that this version does not have
 */
export function knownWitness(
  deps: Pick<NodeContext, 'seed' | 'membership'> & { readonly network: NetworkId },
  stored: StoredPlace,
  before: KnownPlace | undefined,
): KnownPlace {
  const record = readPlace(deps.network, stored)
  const { url, logins } = record
  const known = { ...stored, record, servers: serversOf(record) }
  const { node } = deps.membership
  const sealed = logins?.[node]
  if (logins !== undefined && sealed === undefined) return { ...known, place: undefined }
  const kept = before?.record.logins?.[node] === sealed ? before?.place : undefined
  const login = openLogin({ url, sealed }, deps.seed)
  return { ...known, place: kept ?? openPlace(url, { login }) }
}
