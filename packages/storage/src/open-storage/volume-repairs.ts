/**
 * Brings a member's replicas up to date after a restart, and moves replicas off leaving members.
 * An owner does both, so a volume that nobody has open is opened for as long as that takes.
 */
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { RETRY_MS } from '../constants.ts'
import { decodeRecord } from '../core/record.ts'
import {
  type MemberView,
  planRepair,
  type RepairPlan,
  snapshotLostBy,
} from '../core/placement/repair-plan.ts'
import { copyName } from '../data-path.ts'
import { type EmbeddedEngine, Engine } from '../embedded/embedded-engine.ts'
import type { ReplicatedVolume } from '../owner/replicated-volume.ts'
import type { StorageCluster } from './storage-types.ts'
import { giveUp, leaseIdsOf, leaseNameOf } from '../leases/volume-leases.ts'

/** How many volumes are inspected at once. */
const BATCH_VOLUMES = 64

export interface VolumeRepairsDeps {
  readonly cluster: StorageCluster
  readonly engine: EmbeddedEngine
  /** Returns the volume if this member's program has it open. */
  volumeOf(id: string): ReplicatedVolume | undefined
  /** Returns true while this member's program is opening the volume. */
  isOpening(id: string): boolean
  /** Ends all work. */
  readonly signal: AbortSignal
}

interface Need extends RepairPlan {
  readonly id: string
  readonly isHeld: boolean
}

interface Repair {
  readonly id: string
  readonly ends: AbortController
  readonly ended: Promise<void>
}

/** A member that wants a volume opens a channel with this purpose to end its repair. */
const purposeOf = (id: string): string => `storage-repair/${id}/`

export class VolumeRepairs {
  readonly #deps: VolumeRepairsDeps
  /** Why the last attempt on each volume failed. */
  readonly #failures = new Map<string, string>()
  #repair: Repair | undefined
  #working: Promise<void> | undefined

  constructor(deps: VolumeRepairsDeps) {
    this.#deps = deps
  }

  /** Starts the repairs that are needed, and returns the first thing that is awaited. */
  async check(): Promise<string | undefined> {
    const { cluster, signal } = this.#deps
    const ids = await leaseIdsOf(cluster, signal)
    const needs: Need[] = []
    for (let at = 0; at < ids.length; at += BATCH_VOLUMES) {
      const batch = ids.slice(at, at + BATCH_VOLUMES)
      const found = await Promise.all(batch.map((id) => this.#advance(id, this.#deps.volumeOf(id))))
      needs.push(...found.filter((need) => need !== undefined))
    }
    const closed = needs.filter(({ isHeld, isPossible }) => isPossible && !isHeld)
    // A leaving member repairs nothing, because it may stop at any moment.
    if (closed.length > 0 && !this.#members().leaving.includes(cluster.self)) {
      this.#working ??= this.#repairAll(closed).finally(() => (this.#working = undefined))
    }
    const [first] = needs
    if (first === undefined) return void this.#failures.clear()
    const failure = this.#failures.get(first.id)
    return `the volume ${first.id} ${first.wait}${failure === undefined ? '' : ` (${failure})`}`
  }

  /** Ends this member's repair of a volume, and resolves when its lease is released. */
  async interrupt(id: string): Promise<void> {
    if (this.#repair?.id !== id) return
    this.#repair.ends.abort()
    await this.#repair.ended
  }

  /** Asks each holder of a volume to end its repair, until `signal` aborts. It never rejects. */
  async interruptOthers(id: string, { signal }: Required<AbortOptions>): Promise<void> {
    const { leases, channels, self } = this.#deps.cluster
    let asked: bigint | undefined
    try {
      for await (const { holder, epoch } of leases.watch(leaseNameOf(id), { signal })) {
        if (holder === undefined || holder === self || epoch === asked) continue
        asked = epoch
        // A holder that repairs nothing refuses the channel.
        const asking = channels.open(holder, purposeOf(id), { signal })
        asking.then((channel) => channel.abort(new Error('the request is made'))).catch(() => {})
      }
    } catch {
      // The caller then waits for the end of the repair, and meets any fault of the leases itself.
    }
  }

  /** Resolves when no repair runs. Call it after `signal` has aborted. */
  async idle(): Promise<void> {
    await this.#working
  }

  #members(): MemberView {
    const { cluster } = this.#deps
    const { self, members, changes } = cluster
    const reachable = [self, ...(cluster.peers?.() ?? members)]
    const leaving = changes?.leaving() ?? []
    return { self, reachable, leaving, staying: changes?.staying() ?? members }
  }

  /** Returns what a volume needs, and starts its move if it is open here. */
  async #advance(id: string, volume: ReplicatedVolume | undefined): Promise<Need | undefined> {
    const { cluster, engine, signal } = this.#deps
    const view = await cluster.leases.read(leaseNameOf(id), { signal })
    if (view.record.length === 0) return undefined
    const [record, isHeld] = [decodeRecord(view.record), view.holder !== undefined]
    const local = await Engine.internalsOf(engine).inspect(copyName(id, record))
    const members = this.#members()
    const plan = planRepair({ record, isHeld }, local, members)
    if (plan?.nodes === undefined) return plan && { ...plan, id, isHeld }
    const isReachable = (node: NodeId): boolean => members.reachable.includes(node)
    const on = record.copies.map(({ node }) => node).filter(isReachable)
    const snapshots = on.length > 0 ? await engine.snapshots.list(id, { on, signal }) : new Map()
    const silent = on.find((node) => !snapshots.has(node) && members.leaving.includes(node))
    if (silent !== undefined) {
      const wait = `may have snapshots on ${silent}: open its storage, or stop that member`
      return { id, isHeld, wait, isPossible: false }
    }
    const lost = snapshotLostBy(snapshots, plan.nodes)
    if (lost !== undefined) {
      const wait = `has the snapshot ${lost} only on leaving members: remove the snapshot`
      return { id, isHeld, wait, isPossible: false }
    }
    // The owner records the move and completes it by itself.
    volume?.moveTo(plan.nodes).catch((error: unknown) => this.#noteFailure(id, error))
    return { ...plan, id, isHeld }
  }

  async #repairAll(needs: readonly Need[]): Promise<void> {
    for (const { id } of needs) {
      if (this.#deps.signal.aborted || this.#deps.isOpening(id)) continue
      const ends = new AbortController()
      const ended = this.#repairOne(id, ends).catch((error: unknown) => {
        if (!ends.signal.aborted) this.#noteFailure(id, error)
        ends.abort()
      })
      this.#repair = { id, ends, ended }
      await ended
      this.#repair = undefined
    }
  }

  async #repairOne(id: string, ends: AbortController): Promise<void> {
    const { cluster, engine } = this.#deps
    const signal = AbortSignal.any([ends.signal, this.#deps.signal])
    // It listens first, since a member that sees the grant asks only once.
    void this.#endWhenAsked(id, ends)
    const writer = await engine.acquire(id, { wait: false, signal })
    try {
      await using volume = await engine.open(id, { writer }, { isMaintenance: true, signal })
      this.#failures.delete(id)
      const until = AbortSignal.any([signal, writer.lost])
      while (!until.aborted && (await this.#advance(id, volume))?.isPossible) {
        await pause(RETRY_MS, until, cluster.clock)
      }
    } finally {
      await giveUp(writer)
    }
    ends.abort()
  }

  async #endWhenAsked(id: string, ends: AbortController): Promise<void> {
    const { signal } = ends
    try {
      for await (const channel of this.#deps.cluster.channels.accept(purposeOf(id), { signal })) {
        channel.abort(new Error('the repair ends'))
        ends.abort()
      }
    } catch (error) {
      if (!signal.aborted) this.#noteFailure(id, error)
    }
  }

  #noteFailure(id: string, error: unknown): void {
    const { code } = error as NodeJS.ErrnoException
    // Another owner or a later move goes on with the work.
    if (['ERR_LEASE_HELD', 'ERR_VOLUME_CLOSED', 'ERR_STORAGE_BUSY'].includes(code ?? '')) return
    this.#failures.set(id, messageOf(error))
  }
}
