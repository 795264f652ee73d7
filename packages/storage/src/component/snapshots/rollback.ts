/**
 * Rollbacks of volumes. The definition names a rollback before anything is written, and nobody
 * attaches the volume until a full node has removed that entry.
 *
 * A rollback has begun once its undo snapshot counts as taken. That snapshot is taken after the
 * entry was written and under the same lease, so every later user sees the entry. A rollback that
 * has not begun is given up, because a user may have come in between.
 */
import { codeOf, ConflictError, NotReadyError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { SnapshotEntry } from '../../core/snapshot-list.ts'
import type { VolumeRecord } from '../../core/record.ts'
import type { ReplicatedVolume } from '../../owner/replicated-volume.ts'
import type { VolumeSnapshot } from '../../snapshots/types.ts'
import { findVolume, holdVolume, refuseMoving } from '../preconditions.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { AGAIN_MS, PATIENCE_MS } from '../leases/lease-holder-client.ts'
import { nodesToRead, snapshotsByNode } from './locations.ts'

/**
 * How long a volume may seem in use after its rollback. Each full node that has set out to finish
 * it holds the volume for a moment, also if another was faster.
 */
const FINISHERS_MS_MAX = 10_000

/** What a user gets if it finds a rollback after it has acquired the lease. */
class RollingBackError extends NotReadyError {
  constructor(name: string) {
    super(`the rollback of volume ${name} is not finished`, {
      fix: 'wait, or see the log of a full node',
    })
  }
}

/** Rejects if the volume has an unfinished rollback or move. Call it with the lease held. */
export async function refuseRewriting(
  { definitions }: VolumeDeps,
  { name, id }: VolumeDefinition,
  signal: AbortSignal,
): Promise<void> {
  const now = await definitions.find(name, { signal })
  if (now.rollback) throw new RollingBackError(name)
  refuseMoving(now)
  if (now.id !== id) throw new NotReadyError(`volume ${name} has just moved`, { fix: 'try again' })
}

/** Runs `attach` once the volume has no unfinished rollback. A full node finishes it itself. */
export async function afterRollback<Result>(
  deps: VolumeDeps,
  found: VolumeDefinition,
  { wait, signal }: { readonly wait: boolean; readonly signal: AbortSignal },
  attach: () => Promise<Result>,
): Promise<Result> {
  const { self, clock, definitions, members } = deps
  const since = clock.now()
  let rollingAt = -Infinity
  for (let volume = found; ; volume = await definitions.find(found.name, { signal })) {
    try {
      if (volume.rollback === undefined) return await attach()
    } catch (error) {
      const isRecent = clock.now() - rollingAt < FINISHERS_MS_MAX
      if (isRecent && codeOf(error) === 'ERR_NODE_CONFLICT') {
        await pause(AGAIN_MS, signal, clock)
        continue
      }
      if (!(error instanceof RollingBackError)) throw error
    }
    if (!wait && clock.now() - since > PATIENCE_MS) throw new RollingBackError(found.name)
    const isFinished =
      members.authorities.includes(self) &&
      (await resumeRollback(deps, found, signal).catch((error: unknown) => {
        // A conflict means that another node has just begun to finish it.
        if (!wait && codeOf(error) !== 'ERR_NODE_CONFLICT') throw error
      }))
    rollingAt = clock.now()
    if (isFinished !== true) await pause(AGAIN_MS, signal, clock)
  }
}

/**
 * Finishes a rollback that was cut off, on a full node.
 * @returns false if the volume is in use, which it is while another node works on the rollback
 */
export async function resumeRollback(
  deps: VolumeDeps,
  { id, name }: VolumeDefinition,
  signal: AbortSignal,
): Promise<boolean> {
  const { holder } = await deps.holders.leaseState(id, signal)
  const use = holder && (await deps.rpc.ask(holder, { type: 'use', id }, signal).catch(() => {}))
  if (holder && use?.isUsed !== false) return false
  const { volume, record } = await findVolume(deps, name, signal)
  if (volume.rollback === undefined) return true
  // Holding the volume in vain would keep its owner from deleting it.
  const { to, undo } = begunRollback(volume) ?? {}
  const byNode = await snapshotsByNode(deps, { id, record }, signal)
  const present = [...byNode.values()].flat()
  if (to && undo && !present.includes(to.id) && !present.includes(undo.id))
    throw byNode.size < record.copies.length ? unreachable(name) : lost(name)
  await using held = await holdVolume(deps, volume, { isMaintenance: true, signal })
  await finishRollback(deps, { name, record, disk: held.volume }, signal)
  return true
}

/**
 * Finishes the rollback that the definition names, with the lease held. If a full disk or damage
 * has destroyed its target on every replica, it returns to the state before the rollback instead.
 *
 * @returns whether the volume has the content of the target
 */
export async function finishRollback(
  deps: VolumeDeps,
  { name, record, disk }: { name: string; record: VolumeRecord; disk: ReplicatedVolume },
  signal: AbortSignal,
): Promise<boolean> {
  const volume = await deps.definitions.find(name, { signal })
  if (volume.rollback === undefined || volume.id !== disk.id) return false
  const begun = begunRollback(volume)
  if (begun === undefined) {
    await cancelRollback(deps, volume, volume.rollback.undo, signal)
    return false
  }
  const { to, undo } = begun
  const on: readonly NodeId[] = nodesToRead(deps, record)
  const returnTo = (target: VolumeSnapshot, since: { undo?: string }): Promise<boolean> =>
    disk.rollBack(target, { ...since, on, signal }).then(
      () => true,
      (error: unknown) => {
        if (['ERR_VOLUME_SNAPSHOT_NOT_FOUND', 'ERR_VOLUME_CORRUPT'].includes(codeOf(error)))
          return false
        throw codeOf(error) === 'ERR_STORAGE_SNAPSHOT' ? unreachable(name) : error
      },
    )
  const isDone = await returnTo(to, { undo: undo.id })
  if (!isDone) {
    if (!(await returnTo(undo, {}))) throw lost(name)
    deps.logger.log('warn', 'a rollback was undone, because its snapshot is lost', { volume: name })
  }
  const end = (now: VolumeDefinition): VolumeDefinition =>
    now.rollback?.undo === undo.id ? { ...now, rollback: undefined } : now
  await deps.definitions.change(volume, end, { signal })
  return isDone
}

/** Gives up the rollback with that undo snapshot, unless it has begun. */
export async function cancelRollback(
  { definitions }: VolumeDeps,
  volume: VolumeDefinition,
  undo: string,
  signal: AbortSignal,
): Promise<void> {
  const cancel = (now: VolumeDefinition): VolumeDefinition =>
    now.rollback?.undo !== undo || begunRollback(now)
      ? now
      : { ...now, rollback: undefined, snapshots: now.snapshots?.filter(({ id }) => id !== undo) }
  await definitions.change(volume, cancel, { signal })
}

/** Throws if the volume has an unfinished rollback or move. */
export function refuseSecondChange(volume: VolumeDefinition): void {
  const { name, rollback, snapshots } = volume
  refuseMoving(volume)
  if (rollback === undefined) return
  const undo = snapshots?.find((one) => one.id === rollback.undo && isTaken(one))
  const state = undo
    ? `, which finishes by itself. To undo it then: mycelium rollback ${name} --to ${undo.name}`
    : ': try again later'
  throw new ConflictError(`volume ${name} is being rolled back${state}`)
}

function begunRollback({
  snapshots = [],
  rollback,
}: VolumeDefinition): Record<'to' | 'undo', VolumeSnapshot> | undefined {
  const taken = (id: string | undefined): VolumeSnapshot | undefined =>
    snapshots.find((one): one is typeof one & VolumeSnapshot => one.id === id && isTaken(one))
  const [to, undo] = [taken(rollback?.to), taken(rollback?.undo)]
  return to && undo && { to, undo }
}

const isTaken = ({ sizeBytes }: SnapshotEntry): boolean => sizeBytes !== undefined

const unreachable = (name: string): Error =>
  new NotReadyError(`the rollback of volume ${name} needs a snapshot that no reachable node has`, {
    fix: 'start the nodes with its replicas',
  })

const lost = (name: string): Error =>
  new NotReadyError(
    `volume ${name} is partly rolled back, and the snapshots to finish or undo that are lost`,
    { fix: 'delete it, and restore it from a backup' },
  )
