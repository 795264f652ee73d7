/** Reads and writes the component's small state files. Each ends with its hash. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import {
  NotReadyError,
  type OfflineContext,
  readStateFile,
  writeStateFile,
} from '@mycelium/component'
import { type Codec, decode, encode } from '../../wire.ts'

const FILE_BYTES_MAX = 4 * 2 ** 20
const HASH_BYTES = 32

const hashOf = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest()

/** Returns the state directory. There is one per network, because a node may join another. */
export const stateFolderOf = ({
  folder,
  membership,
}: Pick<OfflineContext, 'folder' | 'membership'>): string =>
  join(folder, membership.state?.network ?? 'none')

export async function writeHashedFile<Value>(
  path: string,
  codec: Codec<Value>,
  value: Value,
): Promise<void> {
  const bytes = encode(codec, value)
  await writeStateFile(path, Buffer.concat([bytes, hashOf(bytes)]))
}

/**
 * Reads a state file, if it exists.
 * @throws {NotReadyError} it is corrupt
 */
export async function readHashedFile<Value>(
  path: string,
  codec: Codec<Value>,
): Promise<Value | undefined> {
  const file = await readStateFile(path)
  if (file === undefined) return undefined
  const bytes = new Uint8Array(file.subarray(0, -HASH_BYTES))
  if (hashOf(bytes).equals(file.subarray(-HASH_BYTES))) return decode(codec, bytes, FILE_BYTES_MAX)
  throw new NotReadyError(`${path} is damaged`, {
    fix: 'remove it while the node is stopped, and the node learns it from the others again',
  })
}
