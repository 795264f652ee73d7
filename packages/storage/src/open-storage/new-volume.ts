/** Places and creates the volume that `Storage.open` finds missing. */
import { checkRange, type NodeId } from '@mycelium/interface'
import { checkOptions, type Shape } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import { COPIES_MAX, RETRY_MS } from '../constants.ts'
import { COPIES_DEFAULT } from '../core/placement/placement.ts'
import { checkSize, type VolumeSpec } from '../core/record.ts'
import { createVolume, type OperationDeps } from '../leases/create-and-remove.ts'
import { StorageCopyError, StorageExistsError, StoragePlacementError } from '../errors.ts'
import type { NewVolume, StorageCluster } from './storage-types.ts'
import { leaseNameOf } from '../leases/volume-leases.ts'

const NEW_VOLUME: Shape<NewVolume> = {
  sizeBytes: 'number',
  replicas: 'number?',
  replicasMin: 'number?',
}

/** How long a new volume waits for all its replicas, whose members may still be starting. */
const COMPLETE_MS = 3_000
/** How long it waits for `replicasMin` of them. */
const CREATE_MS = 60_000

/** A new volume, and the members that may store it. The first `replicas` of them are asked. */
export interface NewVolumePlan {
  readonly spec: VolumeSpec & { readonly copiesMin: number }
  readonly replicas: number
  readonly members: readonly NodeId[]
  readonly cluster: StorageCluster
}

/** @throws {TypeError | RangeError | StoragePlacementError} */
export function planNewVolume(
  cluster: StorageCluster,
  create: NewVolume,
  key: Uint8Array | undefined,
): NewVolumePlan {
  checkOptions('create', create, NEW_VOLUME)
  const members = cluster.changes?.staying() ?? cluster.members
  const replicas = create.replicas ?? Math.min(COPIES_DEFAULT, members.length)
  const copiesMin = create.replicasMin ?? (replicas >= 3 ? 2 : 1)
  checkSize(create.sizeBytes)
  checkRange('replicas', replicas, [1, COPIES_MAX])
  checkRange('replicasMin', copiesMin, [1, replicas])
  if (replicas > members.length) {
    throw new StoragePlacementError(`it needs ${replicas} members, and there are ${members.length}`)
  }
  const own = members.indexOf(cluster.self)
  return {
    spec: { sizeBytes: create.sizeBytes, copiesMin, ...(key && { key }) },
    replicas,
    members: [...members.slice(own), ...members.slice(0, own)],
    cluster,
  }
}

/**
 * Creates a volume, preferably on members that respond. If those are too few, the others get their
 * replicas when they return.
 */
export async function createIfMissing(
  deps: OperationDeps,
  { id, spec, replicas, members, cluster }: NewVolumePlan & { readonly id: string },
  signal: AbortSignal,
): Promise<void> {
  const { clock } = cluster
  const began = clock.now()
  /** The members that have failed, the latest last. */
  let failed: readonly NodeId[] = []
  for (; ; await pause(RETRY_MS, signal, clock)) {
    const { record } = await deps.leases.read(leaseNameOf(id), { signal })
    if (record.length > 0) return
    const connected = [cluster.self, ...(cluster.peers?.() ?? members)]
    const isEarly = clock.now() < began + COMPLETE_MS
    const reached = members.filter((node) => connected.includes(node))
    if (isEarly && reached.length < replicas) continue
    const able = reached.filter((node) => !failed.includes(node))
    const untried = members.filter((node) => !able.includes(node) && !failed.includes(node))
    const chosen = [...able, ...untried, ...failed].slice(0, replicas)
    const on = chosen.slice(0, Math.max(isEarly ? replicas : able.length, spec.copiesMin))
    try {
      return await createVolume(deps, { id, spec, on, absent: chosen.slice(on.length) }, signal)
    } catch (error) {
      if (error instanceof StorageExistsError) return
      if (!(error instanceof StorageCopyError) || clock.now() > began + CREATE_MS) throw error
      const isNew = !failed.includes(error.node as NodeId)
      if (isNew) deps.logger?.log('warn', 'storage:creating', { id, error: error.message })
      failed = [...failed.filter((node) => node !== error.node), error.node as NodeId]
    }
  }
}
