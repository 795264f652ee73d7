/** What an edge keeps on its disk, and the token with which it begins. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Paths, readStateFile, UsageError, writeStateFile } from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import * as z from 'zod'
import { rosterSchema } from './wire.ts'

const TOKEN_PREFIX = 'mycedge1_'

const schema = z.object({
  version: z.literal(1),
  /** The seed of the edge's own key, in hex. It is the only secret, and opens nothing at home. */
  seed: z.string().regex(/^[\da-f]{64}$/),
  /** The public address. */
  address: z.ipv4(),
  /** The address of this machine at which the packets for the public one arrive, if it is named. */
  localAddress: z.ipv4().optional(),
  roster: rosterSchema,
})
export type EdgeIdentity = z.output<typeof schema>
const codec = jsonCodec<EdgeIdentity>(schema)

export function encodeEdgeToken(identity: EdgeIdentity): string {
  return TOKEN_PREFIX + Buffer.from(codec.encode(identity)).toString('base64url')
}

/** @throws {UsageError} it is no such token. The message never quotes it. */
export function decodeEdgeToken(text: string): EdgeIdentity {
  const compact = text.replaceAll(/\s/g, '')
  if (!compact.startsWith(TOKEN_PREFIX))
    throw new UsageError('that is no token for an edge: get one with mycelium edge add ADDRESS')
  const identity = codec.decode(Buffer.from(compact.slice(TOKEN_PREFIX.length), 'base64url'), '')
  if (identity === undefined)
    throw new UsageError('the token is truncated or damaged: copy all of it')
  return identity
}

const pathOf = ({ dataFolder }: Paths): string => join(dataFolder, 'edge.json')

/** Resolves to undefined if this machine is no edge. Rejects if its file is damaged. */
export async function readEdgeIdentity(paths: Paths): Promise<EdgeIdentity | undefined> {
  const bytes = await readStateFile(pathOf(paths))
  const identity = bytes && codec.decode(bytes, '')
  if (bytes && !identity)
    throw new UsageError(`${pathOf(paths)} is damaged: repeat mycelium edge enable`)
  return identity
}

export async function writeEdgeIdentity(paths: Paths, identity: EdgeIdentity): Promise<void> {
  await writeStateFile(pathOf(paths), codec.encode(identity))
}

export async function removeEdgeIdentity(paths: Paths): Promise<void> {
  await rm(pathOf(paths), { force: true })
}
