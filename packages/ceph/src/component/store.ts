/** The record of the network's cluster in the shared state. */
import { type NodeContext, nodeId, type StateService } from '@mycelium/component'
import { jsonCodec, SignedRecordStore } from '@mycelium/component/records'
import type { CephRegistry } from '@mycelium/storage/component'
import * as z from 'zod'
import type { CephCluster } from '../core/cluster.ts'
import { clusterFields } from './commands.ts'
import { USER_KEY } from './secret.ts'

const schema = z.looseObject({
  version: z.literal(1),
  ...clusterFields(),
  fsid: z.string(),
  /** The user's key, sealed for each node that may use it. */
  keys: z.record(nodeId, z.string()),
})

export type ClusterRecord = z.output<typeof schema>
export type ClusterStore = SignedRecordStore<ClusterRecord>
export type Context = NodeContext & StateService & CephRegistry

export const createStore = (context: Context): ClusterStore =>
  new SignedRecordStore(context, { codec: jsonCodec(schema) })

/** @throws {NotReadyError} the key is not sealed for this node */
export function clusterOf(record: ClusterRecord, context: Context): CephCluster {
  const { monitors, pool, user } = record
  return { monitors, pool, user, key: USER_KEY.open(context, record).toString() }
}
