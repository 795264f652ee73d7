/** The record of the edge, and a node's own copy of it. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readStateFile, writeStateFile } from '@mycelium/component'
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import * as z from 'zod'
import { CACHE_FILE } from './commands.ts'
import { nodeSchema } from './wire.ts'

const schema = z.looseObject({
  version: z.literal(1),
  /** The id of the edge's key. */
  node: nodeSchema,
  address: z.ipv4(),
})
export type EdgeRecord = z.output<typeof schema>
const codec = jsonCodec<EdgeRecord>(schema)

export type EdgeStore = SignedRecordStore<EdgeRecord>

export function createStore(deps: SignedRecordStoreDeps): EdgeStore {
  return new SignedRecordStore(deps, { codec })
}

/** Reads the copy. A node may need the edge to reach the majority that has the record. */
export async function readCachedEdge(folder: string): Promise<EdgeRecord | undefined> {
  const bytes = await readStateFile(join(folder, CACHE_FILE))
  return bytes && codec.decode(bytes, CACHE_FILE)
}

export async function cacheEdge(folder: string, record: EdgeRecord | undefined): Promise<void> {
  const path = join(folder, CACHE_FILE)
  await (record ? writeStateFile(path, codec.encode(record)) : rm(path, { force: true }))
}
