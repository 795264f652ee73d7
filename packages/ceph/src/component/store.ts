/** The record of the network's cluster in the shared state. */
import { type NodeContext, nodeId } from '@mycelium/component'
import {
  fullNodeHolders,
  jsonCodec,
  openSharedKey,
  type SharedKey,
  shareKey,
  SignedRecordStore,
} from '@mycelium/component/records'
import type { PrimaryState } from '@mycelium/spores/component'
import type { CephRegistry } from '@mycelium/storage/component'
import * as z from 'zod'
import type { CephCluster } from '../core/cluster.ts'
import { clusterFields } from './commands.ts'

const schema = z.looseObject({
  version: z.literal(1),
  ...clusterFields(),
  fsid: z.string(),
  /** The user's key, sealed for each node that may use it. */
  keys: z.record(nodeId, z.string()),
})

export type ClusterRecord = z.output<typeof schema>
export type ClusterStore = SignedRecordStore<ClusterRecord>
export type Context = NodeContext & PrimaryState & CephRegistry

export const createStore = (context: Context): ClusterStore =>
  new SignedRecordStore(context, { codec: jsonCodec(schema) })

const sharedKeyOf = ({ fsid, keys }: ClusterRecord): SharedKey => ({
  purpose: `key of Ceph ${fsid}`,
  copies: keys,
})

/** @throws {NotReadyError} the key is not sealed for this node */
export function clusterOf(record: ClusterRecord, { membership, seed }: Context): CephCluster {
  const { monitors, pool, user } = record
  const key = openSharedKey(sharedKeyOf(record), { self: membership.node, seed }, 'Ceph')
  return { monitors, pool, user, key: Buffer.from(key).toString() }
}

/** Returns the nodes that should have the key: its holders and all full nodes, unless revoked. */
export const holdersOf = ({ keys }: ClusterRecord, { membership }: Context): string[] =>
  fullNodeHolders(membership, keys)

export function sealedFor(
  record: ClusterRecord,
  key: string,
  nodes: readonly string[],
): ClusterRecord {
  return { ...record, keys: shareKey(Buffer.from(key), sharedKeyOf(record), nodes) }
}
