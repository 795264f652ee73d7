import type { Directories, NodeContext } from '@mycelium/component'
import type { NetworkId } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { type OpenedPlace, openPlace } from '@mycelium/places'
import { guardPlace } from './guarded-place.ts'
import { openLogin, type PlaceRecord, readWitness, serversOf, type StoredPlace } from './store.ts'

/** A witness with its decoded record. */
export interface KnownPlace extends StoredPlace {
  readonly record: PlaceRecord
  readonly servers: readonly NodeId[]
  /** The opened store. Undefined if its credentials are not sealed for this node. */
  readonly place: OpenedPlace | undefined
}

/**
 * Decodes a record and opens its witness, reusing the one of `before` if it is still valid.
 *
 * @throws if the record is unreadable, or names a kind of store that this version lacks
 */
export function knownWitness(
  deps: Pick<NodeContext, 'seed' | 'membership'> & {
    readonly network: NetworkId
    readonly directories: Directories | undefined
  },
  stored: StoredPlace,
  before: KnownPlace | undefined,
): KnownPlace {
  const record = readWitness(deps.network, stored)
  const { url, logins } = record
  const known = { ...stored, record, servers: serversOf(record) }
  const { node } = deps.membership
  const sealed = logins?.[node]
  if (logins !== undefined && sealed === undefined) return { ...known, place: undefined }
  const kept = before?.record.logins?.[node] === sealed ? before?.place : undefined
  const login = openLogin({ url, sealed }, deps.seed)
  if (kept) return { ...known, place: kept }
  const [place, { directories }] = [openPlace(url, { login }), deps]
  return { ...known, place: directories ? guardPlace({ ...deps, directories }, place) : place }
}
