/**
 * Moves a volume to another engine, where it gets a new id.
 *
 * The definition names the move before anything is copied, and nobody uses the volume while it
 * does. So the source cannot change, and any full node can resume from the recorded offset. One
 * update of the definition then switches to the target, and only after that is the source erased.
 */
import { ConflictError, NotReadyError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { copyData } from '@mycelium/volume'
import { checkMoveTarget } from '../../core/placement/move-target.ts'
import { copyOn, type VolumeRecord } from '../../core/record.ts'
import { takenSnapshots } from '../../core/snapshot-list.ts'
import { findVolume, holdVolume, refuseUnfilled } from '../preconditions.ts'
import type { EngineName } from '../commands.ts'
import { type VolumeDefinition, withVersion } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { placeFirstReplicas } from '../placement/first-replicas.ts'
import { openVolumeKey, VOLUME_KEY } from '../definitions/secret.ts'
import { refuseSecondChange } from '../snapshots/rollback.ts'
import { engineOf, isOnCeph, newVolumeId } from '../definitions/volume-id.ts'

type Move = NonNullable<VolumeDefinition['move']>

/** The leases of a move outlast a busy machine's stalls, since nobody waits for a takeover. */
const MOVE_TTL_MS = 30_000
const POLL_INTERVAL_MS = 500
/** How long a move waits for a replica's node to start, or for its disk to work again. */
const STUCK_MS_MAX = 30_000

/** Starts or resumes a move. If the volume has that engine already, it cancels its move. */
export async function changeEngine(
  deps: VolumeDeps,
  name: string,
  engine: EngineName,
  signal: AbortSignal,
): Promise<void> {
  const { definitions, logger } = deps
  const volume = await definitions.find(name, { signal })
  if (engineOf(volume.id) !== engine) {
    await eraseUnused(deps, volume, signal)
    await moveVolume(deps, name, engine, signal)
  } else if (volume.move) {
    const cancel = ({ move, ...now }: VolumeDefinition): VolumeDefinition =>
      move ? { ...now, unusedId: move.id } : now
    await definitions.change(volume, cancel, { signal })
  }
  await eraseUnused(deps, await definitions.find(name, { signal }), signal).catch((why: unknown) =>
    logger.log('info', 'unused data of a volume will be erased later', { name, why: String(why) }),
  )
}

/** Erases what moves have left, if this is the first full node that can. */
export async function eraseAllUnused(deps: VolumeDeps): Promise<void> {
  const { self, ceph, definitions, members, stopped } = deps
  for (const volume of definitions.all.filter(({ unusedId }) => unusedId !== undefined)) {
    const able = members.maintainers.filter((node) => ceph.nodes.includes(node))
    if ((able.toSorted()[0] ?? self) === self && members.authorities.includes(self))
      await eraseUnused(deps, volume, stopped)
  }
}

async function eraseUnused(
  { holders, definitions }: VolumeDeps,
  volume: VolumeDefinition,
  signal: AbortSignal,
): Promise<void> {
  if (volume.unusedId === undefined) return
  await holders.remove({ ...volume, id: volume.unusedId }, signal)
  await definitions.forgetUnused(volume, volume.unusedId, { signal })
}

async function moveVolume(
  deps: VolumeDeps,
  name: string,
  engine: EngineName,
  signal: AbortSignal,
): Promise<void> {
  const { volume, record } = await findVolume(deps, name, signal)
  await refuseUnmovable(deps, volume, record, signal)
  const key = openVolumeKey(deps, volume)
  const opening = { ...(key && { key }), ttlMs: MOVE_TTL_MS, signal }
  await using source = await holdVolume(deps, volume, opening)
  const { sizeBytes } = source.volume
  const { copiesMin } = record
  const move = volume.move ?? { id: newVolumeId(name, engine), copiedBytes: 0 }
  const moved = withVersion({ ...volume, id: move.id, move: undefined })
  const exists = (await deps.holders.leaseState(move.id, signal)).record !== undefined
  const needed = Math.max(copiesMin, deps.members.copiesLeast)
  const nodes = exists ? [] : await placeFirstReplicas(deps, moved, { sizeBytes, needed }, signal)
  if (!volume.move) await begin(deps, volume, move, signal)
  const update = (change: (now: VolumeDefinition) => VolumeDefinition): Promise<void> => {
    const unlessCancelled = (now: VolumeDefinition): VolumeDefinition => {
      if (now.move?.id === move.id) return change(now)
      throw new ConflictError(`the move of volume ${name} was cancelled`)
    }
    return deps.definitions.change(volume, unlessCancelled, { signal })
  }
  const onFlushed = (copiedBytes: number): Promise<void> =>
    update((now) => ({ ...now, move: { ...move, copiedBytes } }))
  if (!exists) {
    await onFlushed(0)
    await deps.engine.create(move.id, { sizeBytes, copiesMin, ...(key && { key }) }, nodes, {
      signal,
    })
  }
  {
    // Opening a target whose replicas are gone would wait for ever.
    await awaitReplicas(deps, moved, { least: needed, isOpen: false }, signal)
    await using target = await holdVolume(deps, moved, opening)
    const fromBytes = exists ? move.copiedBytes : 0
    // This fails if another node has finished the move meanwhile, and the target may have new data.
    await onFlushed(fromBytes)
    if (target.volume.sizeBytes < sizeBytes) await target.volume.resize(sizeBytes, { signal })
    await copyData(source.volume, target.volume, { fromBytes, onFlushed, signal })
    await awaitReplicas(deps, moved, { least: needed, isOpen: true }, signal)
  }
  await update((previous) => {
    const { move: _, snapshots: __, scrub: ___, ...now } = previous
    const next = { ...now, id: move.id, unusedId: now.id }
    // A sealed key is bound to the id.
    const holders = VOLUME_KEY.holdersOf(previous)
    return key ? VOLUME_KEY.seal(deps, next, key, { previous, holders }) : next
  })
}

/**
 * Waits until the target's replicas can be opened, or if it is open, until enough are in sync.
 * @throws {NotReadyError} too few of them work
 */
async function awaitReplicas(
  { clock, holders, members }: VolumeDeps,
  { id, name }: VolumeDefinition,
  { least, isOpen }: { readonly least: number; readonly isOpen: boolean },
  signal: AbortSignal,
): Promise<void> {
  if (isOnCeph(id)) return
  const isReached = (node: NodeId): boolean => members.isReached(node)
  const init = { least, isReached, wereDisksTried: isOpen }
  for (let since = clock.now(); ; await pause(POLL_INTERVAL_MS, signal, clock)) {
    const { record } = await holders.leaseState(id, signal)
    if (record === undefined) throw new ConflictError(`the move of volume ${name} was cancelled`)
    const { state, lost } = checkMoveTarget(record.copies, init)
    if (state === 'complete' || (state === 'catching-up' && !isOpen)) return
    if (state === 'catching-up') since = clock.now()
    if (clock.now() - since < STUCK_MS_MAX) continue
    throw new NotReadyError(`the new replica of volume ${name} on ${lost.join(', ')} is unusable`, {
      fix: 'start that node or free its disk, and repeat this; or cancel with --engine ceph',
    })
  }
}

async function refuseUnmovable(
  deps: VolumeDeps,
  volume: VolumeDefinition,
  record: VolumeRecord,
  signal: AbortSignal,
): Promise<void> {
  const { ceph, holders, members } = deps
  const { id, name, belongsTo, move } = volume
  refuseUnfilled(volume)
  await ceph.requireWritable(signal)
  const outdated = members
    .outdatedFor({ version: 3 })
    .find((node) => copyOn(record, node) !== undefined || members.usersOf(volume).includes(node))
  if (outdated !== undefined)
    throw new NotReadyError(`${outdated} runs a release without Ceph`, {
      fix: 'update mycelium there',
    })
  const { holder } = await holders.leaseState(id, signal)
  const use = holder && (await deps.rpc.ask(holder, { type: 'use', id }, signal).catch(() => {}))
  if (!use || !use.isUsed) return
  if (move) throw new ConflictError(`${holder} is moving volume ${name} already`)
  if (belongsTo !== undefined)
    throw new ConflictError(`volume ${name} is in use`, { remedy: `stop the ${belongsTo}` })
}

async function begin(
  { clock, definitions }: VolumeDeps,
  volume: VolumeDefinition,
  move: Move,
  signal: AbortSignal,
): Promise<void> {
  const withMove = (now: VolumeDefinition): VolumeDefinition => {
    refuseSecondChange(now)
    const kept = takenSnapshots(now, clock.unixMs()).find(({ reason }) => reason === 'user')
    if (kept === undefined) return withVersion({ ...now, move })
    throw new ConflictError(
      `snapshots cannot move to another engine, and volume ${now.name} has ${kept.name}`,
      { remedy: 'clone it if you need it, and delete it with mycelium snapshot rm NAME SNAPSHOT' },
    )
  }
  await definitions.change(volume, withMove, { signal })
}
