import { keptSnapshots } from '../../core/snapshot-list.ts'
import type { EmbeddedEngineEvents } from '../../owner/owner-driver.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { isOnCeph } from '../definitions/volume-id.ts'
import { isOwnSnapshotId } from './entries.ts'
import { resumeRollback } from './rollback.ts'

/** The delay before work on a volume is tried again, after a failure. */
const RETRY_MS = 5_000

interface Listed {
  readonly definition: VolumeDefinition
  ids?: readonly string[]
}

/**
 * The background work for snapshots. It deletes this node's snapshots that no definition lists,
 * and finishes rollbacks that were cut off. A pass that finds neither works from memory only.
 */
export class SnapshotReconciler {
  readonly #deps: VolumeDeps
  /** The snapshots of each local replica, by the volume's id. Absent if they must be listed. */
  readonly #local = new Map<string, Listed>()
  readonly #jobs = new Map<string, Promise<void>>()
  readonly #failures = new Map<string, { readonly at: number; readonly why: string }>()

  constructor(deps: VolumeDeps) {
    this.#deps = deps
    deps.engine.addEventListener('snapshot', ({ detail }) => this.#note(detail))
  }

  /**
   * Starts the work that is due, for each volume apart, because a merge or a rollback takes long.
   * @param withFiles - the ids of the volumes of which this node has files
   */
  pass(withFiles: ReadonlySet<string>): void {
    const { self, clock, definitions, members, stopped } = this.#deps
    const { all } = definitions
    const swept = new Set([...withFiles, ...this.#sweptOnCeph()])
    for (const id of this.#local.keys()) if (!swept.has(id)) this.#local.delete(id)
    for (const id of this.#failures.keys())
      if (!all.some((volume) => volume.id === id)) this.#failures.delete(id)
    for (const volume of all) {
      const { id, rollback } = volume
      const failedAt = this.#failures.get(id)?.at ?? -Infinity
      if (this.#jobs.has(id) || clock.now() - failedAt < RETRY_MS) continue
      const mustSweep = swept.has(id) && this.#mayHaveUnlisted(volume)
      const mustResume = rollback !== undefined && members.authorities.includes(self)
      if (!mustSweep && !mustResume) continue
      this.#start(volume, async () => {
        if (mustSweep) await this.#sweep(volume)
        if (mustResume) await resumeRollback(this.#deps, volume, stopped)
      })
    }
  }

  /** Resolves when its work has ended, which stopping the component brings about. */
  async idle(): Promise<void> {
    await Promise.all(this.#jobs.values())
  }

  /** Returns the ids of the volumes on Ceph, if this is the first node that can open them. */
  #sweptOnCeph(): string[] {
    const { self, ceph, definitions } = this.#deps
    if (ceph.nodes.toSorted()[0] !== self) return []
    return definitions.all.map(({ id }) => id).filter(isOnCeph)
  }

  #note({ id, snapshot, change }: EmbeddedEngineEvents['snapshot']): void {
    const { definitions, logger } = this.#deps
    this.#local.delete(id)
    if (change === 'taken') return
    const volume = definitions.all.find((one) => one.id === id)
    logger.log('warn', 'a snapshot was dropped, because the disk is full or its files are gone', {
      volume: volume?.name ?? id,
      snapshot: volume?.snapshots?.find((one) => one.id === snapshot)?.name ?? snapshot,
    })
  }

  #mayHaveUnlisted(volume: VolumeDefinition): boolean {
    const { ids, definition } = this.#local.get(volume.id) ?? {}
    // Ceph announces no snapshots, but each one changes the definition.
    if (isOnCeph(volume.id) && definition !== volume) return true
    return ids === undefined || this.#unlisted(ids, volume).length > 0
  }

  #unlisted(ids: readonly string[], volume: VolumeDefinition): string[] {
    const kept = keptSnapshots(volume, this.#deps.clock.unixMs())
    const own = isOnCeph(volume.id) ? ids.filter(isOwnSnapshotId) : ids
    return own.filter((id) => !kept.some((entry) => entry.id === id))
  }

  /** Lists the files first: each had its entry by then, so one without is not just too new. */
  async #sweep(definition: VolumeDefinition): Promise<void> {
    const { id, name } = definition
    const { self, engine, definitions, stopped: signal } = this.#deps
    // A snapshot that is taken meanwhile detaches this object, so the next pass lists again.
    const known: Listed = { definition }
    this.#local.set(id, known)
    const ids = (await engine.snapshots.list(id, { on: [self], signal })).get(self)
    if (ids === undefined) throw new Error('the replica on this node does not list its snapshots')
    const volume = ids.length > 0 ? await definitions.find(name, { signal }) : undefined
    const unlisted = volume?.id === id ? this.#unlisted(ids, volume) : []
    for (const snapshot of unlisted)
      await engine.snapshots.remove(id, snapshot, { on: [self], signal })
    known.ids = ids.filter((snapshot) => !unlisted.includes(snapshot))
  }

  #start({ id, name, rollback }: VolumeDefinition, work: () => Promise<void>): void {
    const { clock, logger, stopped } = this.#deps
    const fail = (error: unknown): void => {
      const why = String(error)
      if (!stopped.aborted && why !== this.#failures.get(id)?.why) {
        const event = 'work on the snapshots of a volume failed and will be retried'
        logger.log(rollback ? 'warn' : 'debug', event, { volume: name, why })
      }
      this.#failures.set(id, { at: clock.now(), why })
    }
    const job = work().then(() => void this.#failures.delete(id), fail)
    this.#jobs.set(
      id,
      job.finally(() => this.#jobs.delete(id)),
    )
  }
}
