/**
 * Creates and removes volumes. A volume exists while its record does, so replicas are created
 * before the record and erased after it.
 */
import type { FencingLeases, LeaseView, Logger, NodeId, Random } from '@mycelium/interface'
import { createSystemRandom } from '@mycelium/interface/system'
import { keyCheckOf } from '../cipher.ts'
import { isFault, type Reply, type Request } from '../core/messages.ts'
import {
  checkNodes,
  checkSize,
  type CopyRecord,
  encodeRecord,
  newUid,
  type VolumeRecord,
  type VolumeSpec,
} from '../core/record.ts'
import { copyName } from '../data-path.ts'
import { StorageCopyError, StorageExistsError } from '../errors.ts'
import { acquireUnchanged, embeddedRecordIn, giveUp } from './volume-leases.ts'

export interface OperationDeps {
  readonly leases: FencingLeases
  readonly random: Random
  readonly logger?: Logger
  /** Sends one request to a replica. Rejects if it does not respond in time. */
  ask(node: NodeId, name: string, request: Request, signal?: AbortSignal): Promise<Reply>
}

/**
 * Returns the record of a new volume, without replicas.
 * @throws {RangeError} the size or the key is invalid
 */
export function newRecordOf(
  { sizeBytes, copiesMin = 1, key }: VolumeSpec,
  random: Random = createSystemRandom(),
): VolumeRecord {
  checkSize(sizeBytes)
  const uid = newUid(random)
  const encryption = key === undefined ? {} : { keyCheck: keyCheckOf(key, uid) }
  // Start at a random value, so no user of an earlier volume with this id can resume on this one.
  const continuity = Number.parseInt(uid.slice(0, 12), 16)
  return { uid, sizeBytes, copiesMin, continuity, ...encryption, copies: [] }
}

interface Creation {
  readonly id: string
  readonly spec: VolumeSpec
  readonly on: readonly NodeId[]
  /** Further nodes, which are not asked. Their replicas begin out of sync. */
  readonly absent?: readonly NodeId[]
}

export async function createVolume(
  deps: OperationDeps,
  { id, spec, on, absent = [] }: Creation,
  signal: AbortSignal,
): Promise<void> {
  const base = newRecordOf(spec, deps.random)
  const { sizeBytes, copiesMin } = base
  checkNodes(on, copiesMin)
  const nodes = [...on]
  const { lease } = await acquireUnchanged(deps.leases, id, refuseExisting, { signal })
  try {
    const name = copyName(id, base)
    const hello: Request = { type: 'hello', epoch: lease.epoch, sizeBytes, disk: '', isNew: true }
    const making = nodes.map((node) => copyOf(node, deps.ask(node, name, hello, signal)))
    const copies = await Promise.all(making).catch(async (error: unknown) => {
      await Promise.allSettled(making)
      await destroy(deps, name, nodes)
      signal.throwIfAborted()
      throw error
    })
    for (const node of absent) {
      copies.push({ node, disk: '', boot: '', state: 'stale', isLeaving: false })
    }
    await lease.update(encodeRecord({ ...base, copies }), { signal })
  } finally {
    await giveUp(lease)
  }
}

export async function removeVolume(
  deps: OperationDeps,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  const { lease, found } = await acquireUnchanged(deps.leases, id, embeddedRecordIn, {
    signal,
    wait: false,
  })
  await lease.update(new Uint8Array(), { signal }).finally(() => giveUp(lease))
  await destroy(
    deps,
    copyName(id, found),
    found.copies.map(({ node }) => node),
  )
}

/** @throws {StorageExistsError} the lease has a record */
export function refuseExisting(id: string, { record }: LeaseView): void {
  if (record.length > 0) throw new StorageExistsError(id)
}

async function copyOf(node: NodeId, asked: Promise<Reply>): Promise<CopyRecord> {
  const reply = await asked.catch((cause: unknown) => {
    throw new StorageCopyError(node, String(cause), { cause })
  })
  if (reply.type !== 'welcome') {
    throw new StorageCopyError(node, isFault(reply, 'full') ? 'its disk is full' : 'see its log')
  }
  return { node, disk: reply.disk, boot: reply.boot, state: 'in-sync', isLeaving: false }
}

/** Erases a volume's replicas. An unreachable replica is left in place. */
async function destroy(deps: OperationDeps, name: string, nodes: readonly NodeId[]): Promise<void> {
  const destroying = nodes.map(async (node) => {
    const error = await deps
      .ask(node, name, { type: 'destroy' })
      .then((reply) => reply.type === 'fault' && reply.fault, String)
    if (error !== false) deps.logger?.log('warn', 'storage:left', { node, name, error })
  })
  await Promise.all(destroying)
}
