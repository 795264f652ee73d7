/** This node's round trips, in a file, so that its site does not change while it restarts. */
import { join } from 'node:path'
import { nodeId, readStateFile, writeStateFile } from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import * as z from 'zod'

const FILE = 'round-trips.json'
const codec = jsonCodec(z.record(nodeId, z.int().min(1)))

/** A missing or damaged file counts as empty, since the peers are measured again anyway. */
export async function readRoundTrips(folder: string): Promise<[string, number][]> {
  const bytes = await readStateFile(join(folder, FILE))
  return Object.entries((bytes && codec.decode(bytes, FILE)) ?? {})
}

export async function writeRoundTrips(
  folder: string,
  roundTrips: Iterable<readonly [string, number]>,
): Promise<void> {
  await writeStateFile(join(folder, FILE), codec.encode(Object.fromEntries(roundTrips)))
}
