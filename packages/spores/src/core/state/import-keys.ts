/**
 * Imports users' keys from one network's state into that of a new network. Everything else is left
 * out, because it is signed by the old network's nodes, names them, or admits clients.
 */
import type { KeyValue } from '@mycelium/interface'
import {
  CONFIG_PREFIX,
  KV_PREFIX,
  MACHINES_PREFIX,
  NODES_PREFIX,
  PLACEMENT_PREFIX,
} from '../../constants.ts'
import { compareKeys } from '../collections/key-order.ts'
import { decodeSnapshot, encodeSnapshot } from './primary-snapshot.ts'
import { PrimaryState } from './primary-state.ts'
import type { SpaceItem } from '../spaces/model.ts'
import type { SpacesImage } from '../spaces/spaces.ts'

/** The key space that clients of the etcd API see. */
const ETCD_SPACE = 'etcd'
/** The maximum number of names reported for one kind of record. */
export const LEFT_OUT_NAMES_MAX = 20

/** The kinds of user-created records, by key prefix. The first match counts. */
const RECORD_KINDS = [
  [`${PLACEMENT_PREFIX}vms/`, 'VMs'],
  [`${PLACEMENT_PREFIX}projects/`, 'projects'],
  [`${PLACEMENT_PREFIX}volumes/`, 'volumes'],
  [`${PLACEMENT_PREFIX}house/`, 'LAN settings'],
  [`${CONFIG_PREFIX}places/`, 'witnesses'],
  [CONFIG_PREFIX, 'network settings'],
  [NODES_PREFIX, 'nodes'],
] as const

/** One kind of data that is not imported. */
export interface LeftOut {
  readonly what: string
  readonly count: number
  /** The first {@link LEFT_OUT_NAMES_MAX} names. */
  readonly names: string[]
}

export interface ImportedKeys {
  /** The merged state, in the format of `PrimaryState.capture`. */
  readonly state: Iterable<Uint8Array>
  readonly keyCount: number
  readonly etcdKeyCount: number
  readonly leftOut: LeftOut[]
}

/** Returns whether a state has no user keys and no VMs, projects or volumes. */
export function isUnused(captured: Uint8Array): boolean {
  const state = stateOf(captured)
  const used = [KV_PREFIX, PLACEMENT_PREFIX].flatMap((prefix) => itemsOf(state, prefix))
  return used.length + spaceItemsOf(state, ETCD_SPACE).length === 0
}

/**
 * Merges a backup's keys into a new network's state.
 *
 * @param states - `own` is the new network's state, for which {@link isUnused} holds. It keeps its
 * records.
 * @throws {SporesWireError} `ERR_SPORES_WIRE` if either is not a valid state
 */
export function importKeys(states: {
  readonly own: Uint8Array
  readonly backup: Uint8Array
}): ImportedKeys {
  const [own, old] = [stateOf(states.own), stateOf(states.backup)]
  const [ownImage, oldImage] = [decodeSnapshot(states.own), decodeSnapshot(states.backup)]
  // Skip leased keys: their holders are gone, and nothing would end their leases.
  const leased = new Set(oldImage.leases.flatMap(({ keys }) => keys))
  const allKeys = itemsOf(old, KV_PREFIX)
  const keys = allKeys.filter(({ key }) => !leased.has(key))
  const allEtcdKeys = spaceItemsOf(old, ETCD_SPACE)
  const etcdKeys = allEtcdKeys.filter(({ lease }) => lease === 0n)
  const revision = Math.max(Number(own.revision), Number(old.revision)) + 1
  const state = encodeSnapshot({
    ...ownImage,
    // The new network's revisions continue above those that clients saw in the old one.
    generation: Math.max(own.generation, old.generation),
    history: {
      revision,
      compactRevision: revision,
      base: [...itemsOf(own, ''), ...keys].sort((one, other) => compareKeys(one.key, other.key)),
      batches: [{ revision: BigInt(revision), changes: [], bytes: 0 }],
    },
    spaces: withEtcdKeys(ownImage.spaces, etcdKeys),
  })
  const leasedNames = [
    ...allKeys.filter(({ key }) => leased.has(key)).map(({ key }) => key.slice(KV_PREFIX.length)),
    ...allEtcdKeys.filter(({ lease }) => lease !== 0n).map(({ key }) => key),
  ]
  const otherSpaces = (oldImage.spaces?.spaces ?? [])
    .map(([name]) => name)
    .filter((name) => name !== ETCD_SPACE && spaceItemsOf(old, name).length > 0)
  const leftOut = [
    ...recordsOf(old),
    ['key spaces', otherSpaces] as const,
    ['keys with a lease', leasedNames] as const,
  ]
    .filter(([, names]) => names.length > 0)
    .map(([what, names]) => ({
      what,
      count: names.length,
      names: names.slice(0, LEFT_OUT_NAMES_MAX),
    }))
  return { state, keyCount: keys.length, etcdKeyCount: etcdKeys.length, leftOut }
}

function withEtcdKeys(
  image: SpacesImage | undefined,
  base: readonly SpaceItem[],
): SpacesImage | undefined {
  if (base.length === 0) return image
  const { lastSerial = 0n, spaces = [] } = image ?? {}
  const compactRevision = base.reduce((most, { modRevision }) => Math.max(most, modRevision), 0) + 1
  const space = { compactRevision, leases: [], base, revisions: [[]] }
  return {
    lastSerial,
    spaces: [...spaces.filter(([name]) => name !== ETCD_SPACE), [ETCD_SPACE, space]],
  }
}

function recordsOf(state: PrimaryState): (readonly [what: string, names: string[]])[] {
  // The names of nodes are not listed, because the nodes themselves are.
  const keys = itemsOf(state, '')
    .map(({ key }) => key)
    .filter((key) => !key.startsWith(MACHINES_PREFIX))
  const prefixOf = (key: string): string | undefined =>
    RECORD_KINDS.find(([prefix]) => key.startsWith(prefix))?.[0]
  return RECORD_KINDS.map(([prefix, what]) => [
    what,
    keys.filter((key) => prefixOf(key) === prefix).map((key) => key.slice(prefix.length)),
  ])
}

function stateOf(captured: Uint8Array): PrimaryState {
  const state = new PrimaryState()
  state.restore(captured)
  return state
}

function itemsOf(state: PrimaryState, prefix: string): readonly KeyValue[] {
  return state.range({ prefix }, { limit: Infinity }).items
}

function spaceItemsOf(state: PrimaryState, name: string): SpaceItem[] {
  return [...(state.spaces?.get(name)?.items({ key: '', end: '' }) ?? [])]
}
