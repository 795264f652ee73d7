import assert from 'node:assert/strict'
import { codeOf, ConflictError, NotReadyError } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause, withTimeout } from '@mycelium/interface/system'
import type { VolumeRecord } from '../../core/record.ts'
import { type SnapshotEntry, takenSnapshots } from '../../core/snapshot-list.ts'
import type { VolumeSnapshot } from '../../snapshots/types.ts'
import { findVolume, holdVolume, refuseUnfilled, requireFullNode } from '../preconditions.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { AGAIN_MS, PATIENCE_MS } from '../leases/lease-holder-client.ts'
import type { InUse } from '../leases/open-volumes.ts'
import { openVolumeKey } from '../definitions/secret.ts'
import { renderSize } from '../sizes.ts'
import { isOnCeph } from '../definitions/volume-id.ts'
import {
  findSnapshot,
  newSnapshotId,
  withNewSnapshot,
  withoutSnapshot,
  withTakenSnapshot,
} from './entries.ts'
import { nodesToRead, nodesWith, snapshotsByNode } from './locations.ts'
import { cancelRollback, finishRollback, refuseSecondChange } from './rollback.ts'
import type { SnapshotView } from '../definitions/snapshot-schemas.ts'
import type { NewSnapshot, OpenSnapshot, Snapshots } from '../snapshot-types.ts'

/** How long a rollback waits for a user that is about to close the volume. */
const CLOSING_MS = 5_000

type TakenEntry = SnapshotEntry & VolumeSnapshot

/** A snapshot that a reachable replica has. */
interface Located {
  readonly volume: VolumeDefinition
  readonly record: VolumeRecord
  readonly entry: TakenEntry
  readonly nodes: readonly NodeId[]
}

function viewOf(
  volume: VolumeDefinition,
  entry: TakenEntry,
  nodes: readonly string[],
): SnapshotView {
  const { id, name, time, reason, sizeBytes, details } = entry
  return {
    id,
    name,
    time,
    reason,
    sizeBytes,
    nodes: [...nodes],
    ...(isOnCeph(volume.id) && { isOnCeph: true }),
    ...(details !== undefined && { details }),
  }
}

const tooOld = (node: NodeId, name: string): Error =>
  new NotReadyError(`${node} may use volume ${name}, and is too old for snapshots`, {
    fix: 'update it',
  })

/** The snapshots of volumes. Their list is in the definition, and their data on the replicas. */
export class VolumeSnapshots implements Snapshots {
  readonly #deps: VolumeDeps

  constructor(deps: VolumeDeps) {
    this.#deps = deps
  }

  async list(name: string, options: AbortOptions): Promise<SnapshotView[]> {
    const deps = this.#deps
    const signal = requireFullNode(deps, options)
    const volume = await deps.definitions.find(name, { signal })
    const entries = takenSnapshots(volume, deps.clock.unixMs())
    if (entries.length === 0) return []
    const { record } = await deps.holders.leaseState(volume.id, signal)
    const byNode = record && (await snapshotsByNode(deps, { id: volume.id, record }, signal))
    return entries.map((entry) => viewOf(volume, entry, byNode ? nodesWith(byNode, entry.id) : []))
  }

  /** Retries until a failed holder's lease has expired, each time with a new id. */
  async take(name: string, snapshot: NewSnapshot, options: AbortOptions): Promise<SnapshotView> {
    const { clock } = this.#deps
    const signal = requireFullNode(this.#deps, options)
    for (const since = clock.now(); ; await pause(AGAIN_MS, signal, clock)) {
      const { volume } = await findVolume(this.#deps, name, signal)
      refuseUnfilled(volume)
      const result = await this.#attempt(volume, snapshot, signal)
      if (!('failure' in result)) return result
      signal.throwIfAborted()
      if (clock.now() - since < PATIENCE_MS) continue
      throw new NotReadyError(
        `no snapshot of volume ${name} was taken: ${String(result.failure)}`,
        {
          fix: `see mycelium volume show ${name}`,
        },
      )
    }
  }

  async remove(name: string, snapshot: string, options: AbortOptions): Promise<void> {
    const { clock, definitions } = this.#deps
    const signal = requireFullNode(this.#deps, options)
    const volume = await definitions.find(name, { signal })
    const { id } = findSnapshot(volume, snapshot, clock.unixMs())
    await this.#change(volume, (now) => withoutSnapshot(now, id), signal)
  }

  async open(name: string, snapshot: string, options: AbortOptions): Promise<OpenSnapshot> {
    const signal = requireFullNode(this.#deps, options)
    return await this.#open(await this.#locate(name, snapshot, signal), signal)
  }

  async rollBack(
    name: string,
    snapshot: string,
    options: AbortOptions & Pick<NewSnapshot, 'details'>,
  ): Promise<SnapshotView> {
    const deps = this.#deps
    const signal = requireFullNode(deps, options)
    const target = await this.#locate(name, snapshot, signal)
    const { volume, record } = await findVolume(deps, name, signal)
    refuseSecondChange(volume)
    await this.#refuseOldUsers(volume, signal)
    await using held = await this.#hold(target.volume, signal)
    const undo = await this.#beginRollback(target, held, { details: options.details, signal })
    if (await finishRollback(deps, { name, record, disk: held.volume }, signal)) return undo
    throw new NotReadyError(
      `volume ${name} is as it was, because a full disk or damage has destroyed ${snapshot}`,
    )
  }

  /** Makes one attempt to take a snapshot. It returns the failures that another may overcome. */
  async #attempt(
    volume: VolumeDefinition,
    snapshot: NewSnapshot,
    signal: AbortSignal,
  ): Promise<SnapshotView | { readonly failure: unknown }> {
    const { self, clock, rpc, holders, stopped } = this.#deps
    const failed = (failure: unknown) => ({ failure })
    const { holder = self } = await holders.leaseState(volume.id, signal)
    const use = await rpc.ask(holder, { type: 'use', id: volume.id }, signal).catch(failed)
    if ('failure' in use) return use
    if (use.knowsSnapshots !== true) throw tooOld(holder, volume.name)
    const id = newSnapshotId()
    const add = (now: VolumeDefinition): SnapshotEntry[] => {
      refuseSecondChange(now)
      return withNewSnapshot(now, { ...snapshot, id }, clock.unixMs())
    }
    await this.#change(volume, add, signal)
    const answer = await withTimeout({ clock, ms: PATIENCE_MS, signal }, (until) =>
      holders.perform(volume, { type: 'snapshot', id }, until),
    ).catch(failed)
    if ('taken' in answer && answer.taken)
      return await this.#markTaken(volume, { ...answer.taken, id }, signal)
    await this.#change(volume, (now) => withoutSnapshot(now, id), stopped)
    if ('failure' in answer) return answer
    throw new NotReadyError(`no snapshot of volume ${volume.name} was taken: ${answer.notTaken}`)
  }

  async #markTaken(
    volume: VolumeDefinition,
    { id, sizeBytes, nodes }: VolumeSnapshot & { readonly nodes: readonly string[] },
    signal: AbortSignal,
  ): Promise<SnapshotView> {
    let entries: SnapshotEntry[] = []
    await this.#change(
      volume,
      (now) => (entries = withTakenSnapshot(now, { id, sizeBytes })),
      signal,
    )
    const entry = entries.find((one) => one.id === id)
    assert(entry)
    return viewOf(volume, { ...entry, sizeBytes }, nodes)
  }

  /** Records the rollback, and takes its undo snapshot. After a failure, nothing has changed. */
  async #beginRollback(
    target: Located,
    held: InUse,
    { details, signal }: Pick<NewSnapshot, 'details'> & { readonly signal: AbortSignal },
  ): Promise<SnapshotView> {
    const { clock, definitions, stopped } = this.#deps
    const { volume, entry } = target
    const id = newSnapshotId()
    const begin = (now: VolumeDefinition): VolumeDefinition => {
      if (now.rollback?.undo === id) return now
      refuseSecondChange(now)
      // A snapshot that is being taken could catch the volume half rolled back, so it must fail.
      const snapshots = takenSnapshots(now, clock.unixMs())
      if (!snapshots.some((one) => one.id === entry.id))
        throw new ConflictError(`the snapshots of ${now.name} were changed meanwhile: try again`)
      const undo = { id, reason: 'rollback', details } as const
      return {
        ...now,
        snapshots: withNewSnapshot({ ...now, snapshots }, undo, clock.unixMs()).map(copyOf),
        rollback: { to: entry.id, undo: id },
      }
    }
    try {
      await definitions.change(volume, begin, { signal })
      const taken = await held.volume.takeSnapshot(id, { signal })
      await this.#refuseFullDisks(target, id, signal)
      return await this.#markTaken(volume, taken, signal)
    } catch (error) {
      // If this fails too, the next full node that finds the entry gives it up.
      await cancelRollback(this.#deps, volume, id, stopped).catch(() => {})
      throw codeOf(error) === 'ERR_STORAGE_SNAPSHOT'
        ? new NotReadyError(
            `volume ${volume.name} was not rolled back: ${(error as Error).message}`,
          )
        : error
    }
  }

  /** Rejects if the chunks that the rollback saves would push its target off every disk. */
  async #refuseFullDisks(target: Located, undo: string, signal: AbortSignal): Promise<void> {
    const { members } = this.#deps
    if (target.record.clients) return // A full Ceph makes writes wait, and drops no snapshot.
    await using snapshot = await this.#open(target, signal)
    const changes = (await snapshot.changesSince(undo, { signal })) ?? []
    const neededBytes = changes.reduce((sum, { length }) => sum + length, 0)
    const measured = await members.measure(members.describe(target.nodes), signal)
    if (measured.length === 0 || measured.some(({ freeBytes }) => freeBytes >= neededBytes)) return
    throw new NotReadyError(
      `the rollback of volume ${target.volume.name} needs ${renderSize(neededBytes)}, to be undone`,
      { fix: `free space on ${target.nodes.join(' or ')}` },
    )
  }

  /** Rejects if a node that responds could attach the volume in spite of an unfinished rollback. */
  async #refuseOldUsers(volume: VolumeDefinition, signal: AbortSignal): Promise<void> {
    const { rpc, members } = this.#deps
    const users = members.usersOf(volume)
    const asking = members.serving
      .filter((node) => users.includes(node))
      .map(async (node) => {
        const use = await rpc.ask(node, { type: 'use', id: volume.id }, signal).catch(() => {})
        if (use && use.knowsSnapshots !== true) throw tooOld(node, volume.name)
      })
    await Promise.all(asking)
  }

  async #hold(volume: VolumeDefinition, signal: AbortSignal): Promise<InUse> {
    const { clock } = this.#deps
    for (const since = clock.now(); ; await pause(AGAIN_MS, signal, clock)) {
      try {
        return await holdVolume(this.#deps, volume, { isMaintenance: true, signal })
      } catch (error) {
        if (codeOf(error) !== 'ERR_NODE_CONFLICT' || clock.now() - since > CLOSING_MS) throw error
      }
    }
  }

  async #locate(name: string, snapshot: string, signal: AbortSignal): Promise<Located> {
    const deps = this.#deps
    const { volume, record } = await findVolume(deps, name, signal, { needsCopy: false })
    const entry = findSnapshot(volume, snapshot, deps.clock.unixMs())
    const byNode = await snapshotsByNode(deps, { id: volume.id, record }, signal)
    const nodes = nodesWith(byNode, entry.id)
    if (nodes.length > 0) return { volume, record, entry, nodes }
    throw new NotReadyError(`no reachable node has the snapshot ${snapshot} of volume ${name}`, {
      fix:
        byNode.size < record.copies.length
          ? 'start the nodes with its replicas'
          : 'use another one, for it was lost with a replica or dropped by a full disk',
    })
  }

  #open({ volume, record, entry }: Located, signal: AbortSignal): Promise<OpenSnapshot> {
    const key = openVolumeKey(this.#deps, volume)
    const on = nodesToRead(this.#deps, record)
    return this.#deps.engine.snapshots.open(volume.id, entry, { ...(key && { key }), on, signal })
  }

  #change(
    volume: VolumeDefinition,
    change: (now: VolumeDefinition) => readonly SnapshotEntry[],
    signal: AbortSignal,
  ): Promise<void> {
    const changed = (now: VolumeDefinition) => ({ ...now, snapshots: change(now).map(copyOf) })
    return this.#deps.definitions.change(volume, changed, { signal })
  }
}

/** Gives an entry the open type that the definition's loose schema has. */
const copyOf = (entry: SnapshotEntry) => ({ ...entry })
