/** Loads, fetches and stores the image and the snapshots of a replica. */
import type { NodeId } from '@mycelium/interface'
import { BLOB_BYTES_MAX } from '../constants.ts'
import { nodesOf } from '../core/definition.ts'
import type { ReplicaContext } from './replica-context.ts'

/** The time for one part of a blob. After it, the next node is asked. */
const PART_MS_MAX = 5_000

/**
 * Returns a blob with the right hash. One that is missing or damaged here is fetched and stored.
 * Returns `undefined` if no node has it now.
 */
export async function obtainBlob(
  context: ReplicaContext,
  name: string,
): Promise<Uint8Array | undefined> {
  const { files, storage, self } = context
  const isRight = async (bytes: Uint8Array): Promise<boolean> =>
    name.endsWith(await storage.hash(bytes))
  const own = await files.read(name, 0, BLOB_BYTES_MAX)
  if (own && (await isRight(own))) return own
  const definition = context.definition()
  // The replica that is being replaced is asked last, because it is probably unreachable.
  const replaced = definition.replicas.find(({ node }) => node === self)?.replaces
  const others = nodesOf(definition).filter((node) => node !== self && node !== replaced)
  for (const node of new Set([...others, definition.origin, replaced ?? definition.origin])) {
    const bytes = await fetchFrom(context, node, name)
    if (bytes === undefined || !(await isRight(bytes))) continue
    await files.save(name, bytes)
    return bytes
  }
  return undefined
}

async function fetchFrom(
  { network, logger, id, signal }: ReplicaContext,
  node: NodeId,
  name: string,
): Promise<Uint8Array | undefined> {
  const parts: Uint8Array[] = []
  try {
    for (let offset = 0; offset <= BLOB_BYTES_MAX;) {
      const request = { type: 'blob', name, offset } as const
      const part = await network.request({ node, id }, request, { ms: PART_MS_MAX, signal })
      if (part.length === 0) return Buffer.concat(parts)
      parts.push(part)
      offset += part.length
    }
  } catch (error) {
    logger.log('debug', 'a blob was not fetched', { node, name, error: String(error) })
  }
  return undefined
}

/** Stores a snapshot durably, and returns its name. */
export async function saveSnapshot(
  { files, storage }: ReplicaContext,
  position: number,
  bytes: Uint8Array,
): Promise<string> {
  const name = `snapshot-${position}-${await storage.hash(bytes)}`
  await files.save(name, bytes)
  return name
}

/** Deletes the snapshots before a position. Later ones stay, because the log may confirm them. */
export async function pruneSnapshots({ files }: ReplicaContext, position: number): Promise<void> {
  await files.prune((name) => Number(/^snapshot-(\d+)/.exec(name)?.[1]) < position)
}
