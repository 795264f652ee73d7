import { type HeavyJob, ReconcileLoop } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { type CheckedCopy, type CheckedRecord, isAnswering } from '../core/replica-presence.ts'
import { MEASURED_MAX, orderToMeasure } from '../core/placement/placement.ts'
import {
  isShortOfNodes,
  type KnownNode,
  maintainerOf,
  type Maintenance,
  Outages,
  planVolume,
} from '../core/placement/plan-volume.ts'
import { copyOn, isInSync } from '../core/record.ts'
import type { VolumeView } from './commands.ts'
import { guestNameOf } from './definitions/guest-name.ts'
import type { VolumeDefinition } from './definitions/definition.ts'
import { describeVolume } from './describe.ts'
import type { VolumeDeps } from './deps.ts'
import type { LeaseState } from './leases/lease-holder-client.ts'
import type { ReplicaTrouble } from './health/faults.ts'
import type { RecordedVolume } from './peers/replica-checks.ts'
import type { VolumesConfig } from './settings.ts'

/** The settings of all volume loops. The interval bounds how late a node reacts to a change. */
export const VOLUME_LOOP = { name: 'volumes', intervalMs: 1_000, failureLevel: 'debug' } as const
/**
 * How long maintenance leaves a released volume free for its next user. It is longer for an owned
 * volume, whose user returns automatically.
 */
const REST_MS = { plain: 1_000, owned: 10_000 }
/** How long node statistics are cached. Also the delay before a failed job is retried. */
const AGAIN_MS = 5_000
/**
 * The interval of passes over a healthy volume that needs no work. Changes wake the loop, so this
 * only finds a scrub that is due, and makes up for a watch that lags.
 */
export const IDLE_MS = 60_000
/** How often a node reads the record of a volume that it does not monitor. */
export const UNMONITORED_MS = 30_000
/** How many full nodes without a replica monitor a volume, so that one can always maintain it. */
const SPARE_MAINTAINERS = 2
/** A replica that was refilled is reported for this long, because its disk may be at fault. */
export const REFILLED_MS = 600_000
const DAY_MS = 86_400_000

interface Job {
  readonly plan: string
  readonly end: AbortController
  readonly done: Promise<void>
}

/**
 * The control loop of one volume. Every node monitors the volume, and one of them runs its
 * maintenance. It is safe if two do, because all work goes through the single lease holder.
 *
 * In a large network, that would link every node to every replica. There a volume is monitored
 * only by the nodes that store or use it, the voters, and those that may have to maintain it.
 */
export class Reconciler {
  readonly #deps: VolumeDeps
  readonly #config: VolumesConfig
  readonly #end = new AbortController()
  readonly #outages = new Outages()
  readonly #running: Promise<unknown>
  readonly #loop: ReconcileLoop
  /** True if the last pass found the volume healthy, and nothing to do or to wait for. */
  #isIdle = false
  /** True if the lease may have changed since the last read began. */
  #isOutdated = true
  #leaseState: LeaseState | undefined
  #readAt = -Infinity
  #changedAt = 0
  #failedAt = -Infinity
  #measured: { readonly at: number; readonly nodes: readonly KnownNode[] } | undefined
  #job: Job | undefined
  /** The kind of turn that the job waits for, until it has begun. */
  #awaitedTurn: HeavyJob['kind'] | undefined
  #toldState = 'healthy'
  #loggedTrouble = ''
  /** The replica of this node that was last found missing, and when. */
  #missed: { readonly disk: string; readonly at: number } | undefined
  /** True if the last record that was read makes this node monitor the volume. */
  #isAssigned = true
  volume: VolumeDefinition
  /** True if this node has files of the volume, which it may get before it reads the record. */
  hasLocalFiles = false

  constructor(deps: VolumeDeps, config: VolumesConfig, volume: VolumeDefinition) {
    this.#deps = deps
    this.#config = config
    this.volume = volume
    const { signal } = this.#end
    const init = { ...VOLUME_LOOP, signal }
    const { intervalMs: everyMs } = init
    const intervalMs = (): number => (this.#isIdle && !this.#isOutdated ? IDLE_MS : everyMs)
    this.#loop = new ReconcileLoop(deps, { ...init, intervalMs, retryMs: everyMs })
    // The checks of all volumes fall on the same instants, so that the process wakes up once.
    const inStep = { ...init, intervalMs: () => everyMs - (deps.clock.now() % everyMs) }
    this.#running = Promise.all([
      this.#loop.run(() => this.#reconcile(signal)),
      new ReconcileLoop(deps, inStep).run(() => this.#checkReplicas(signal)),
    ])
  }

  /** Has the lease read and the work planned again, because something may have changed. */
  wake(): void {
    this.#isOutdated = true
    if (this.#isIdle) this.#loop.wake()
  }

  /** True if the last known record gives this node a replica. */
  get hasReplica(): boolean {
    return copyOn(this.#leaseState?.record, this.#deps.self) !== undefined
  }

  /** The volume's status, from cached data only. */
  get view(): VolumeView | undefined {
    const { openVolumes, replicas, members, ceph } = this.#deps
    const assumed = { checked: (volume: RecordedVolume) => replicas.assumed(volume) }
    return (
      this.#leaseState &&
      describeVolume(
        this.volume,
        // With the progress of a copy, each percent would be logged as a new state.
        { ...this.#leaseState, ...openVolumes.useOf(this.volume.id), copied: undefined },
        { replicas: this.#isMonitoring ? replicas : assumed, ceph },
        members.drainOf,
      )
    )
  }

  /** The volume with its last known record, if this node monitors its replicas. */
  get recorded(): RecordedVolume | undefined {
    const record = this.#leaseState?.record
    return record && this.#isMonitoring ? { id: this.volume.id, record } : undefined
  }

  /** What is wrong with the replica on this node. */
  get ownTrouble(): ReplicaTrouble | undefined {
    const { self, clock } = this.#deps
    if (!this.hasReplica) return undefined
    const copies = this.#checked?.copies ?? []
    const own = copies.find(({ node }) => node === self)
    if (own?.presence === 'missing')
      return copies.some((copy) => isInSync(copy) && isAnswering(copy)) ? 'missing' : 'last'
    if (own === undefined || this.#missed === undefined) return undefined
    // With the same `disk`, the files have come back, as when their disk was mounted late.
    const isRecent = clock.now() - this.#missed.at < REFILLED_MS
    return isRecent && own.disk !== this.#missed.disk ? 'refilled' : undefined
  }

  /** Records a missing replica. An owner can refill a small one before any check notices. */
  noteMissing(disk: string): void {
    this.#missed = { disk, at: this.#deps.clock.now() }
  }

  async stop(): Promise<void> {
    this.#end.abort()
    await this.#running
    await this.#job?.done
  }

  get #isMonitoring(): boolean {
    const { members, openVolumes } = this.#deps
    if (this.#isAssigned || this.hasLocalFiles || !members.isMeshPartial) return true
    return openVolumes.has(this.volume.id)
  }

  #isAssignedBy({ record }: LeaseState): boolean {
    const { self, members } = this.#deps
    if (!members.isMeshPartial || members.isVoter || copyOn(record, self)) return true
    if (!members.authorities.includes(self)) return false
    const before = this.#maintainers.filter((node) => node < self && !copyOn(record, node))
    return before.length < SPARE_MAINTAINERS
  }

  /** The nodes that can maintain this volume. */
  get #maintainers(): readonly NodeId[] {
    const { members } = this.#deps
    const outdated = members.outdatedFor(this.volume)
    return members.maintainers.filter((node) => !outdated.includes(node))
  }

  get #checked(): CheckedRecord | undefined {
    const { recorded } = this
    return recorded && this.#deps.replicas.checked(recorded)
  }

  async #checkReplicas(signal: AbortSignal): Promise<void> {
    const { self, engine, replicas, openVolumes } = this.#deps
    const { recorded } = this
    if (recorded === undefined) return
    if (recorded.record.clients) return await this.#deps.ceph.check(recorded.id, signal)
    await replicas.poll(recorded, signal)
    const { copies } = replicas.checked(recorded)
    const isWaiting = openVolumes.useOf(recorded.id).waitsFor !== undefined
    if (isWaiting || copies.some(({ presence }) => presence !== 'present')) this.wake()
    const own = copies.find(({ node }) => node === self)
    if (own?.presence !== 'missing') return
    this.noteMissing(own.disk)
    // Without another replica, files that are deleted but still open hold the only data.
    const isSource = (copy: CheckedCopy): boolean => isInSync(copy) && copy.presence === 'present'
    if (!copies.some(isSource)) return
    // All replicas may have been deleted together, so the last results are not enough.
    await replicas.check(recorded, signal)
    if (replicas.checked(recorded).copies.some(isSource))
      await unlessAborted(engine.discardBrokenCopy(recorded.id, { signal }), signal)
  }

  async #read(signal: AbortSignal): Promise<void> {
    const { clock, holders } = this.#deps
    this.#isOutdated = false
    this.#readAt = -Infinity
    const leaseState = await holders.leaseState(this.volume.id, signal)
    this.#readAt = clock.now()
    if (leaseState.version !== this.#leaseState?.version) this.#changedAt = this.#readAt
    this.#leaseState = leaseState
    this.#isAssigned = this.#isAssignedBy(leaseState)
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const { self, clock, members } = this.#deps
    this.#isIdle = false
    if (!this.#isMonitoring) return await this.#reconcileUnmonitored(signal)
    const isAtRest =
      this.#job === undefined &&
      !this.#isOutdated &&
      this.view?.state === 'healthy' &&
      clock.now() - this.#readAt < AGAIN_MS
    if (!isAtRest) await this.#read(signal)
    const record = this.#checked
    if (record === undefined) return
    this.#logStateChange()
    const isHealthy = this.view?.state === 'healthy'
    const limitMs = this.#config.volumeReplaceSeconds * 1_000
    const answers = (node: NodeId): boolean =>
      record.copies.every((copy) => copy.node !== node || isAnswering(copy))
    const late = this.#outages.overdue(record, answers, { now: clock.now(), limitMs })
    const overdue = record.copies
      .map(({ node }) => ({ node, state: members.drainOf(node) }))
      .filter(
        ({ node, state }) =>
          state === 'for-good' || (late.includes(node) && state !== 'maintenance'),
      )
      .map(({ node }) => node)
    const isAuthority = members.authorities.includes(self)
    // Ceph repairs and scrubs its own data.
    const able = isAuthority && !record.clients ? this.#maintainers.filter(answers) : []
    const maintenance =
      maintainerOf(record, able) === self ? await this.#plan(record, overdue, signal) : undefined
    if (this.#job && !this.#isStillWanted(this.#job, maintenance)) {
      this.#job.end.abort()
      await this.#job.done
    }
    // Never start a job on a cached record.
    if (maintenance && isAtRest) this.#readAt = -Infinity
    else if (maintenance && this.#job === undefined && this.#isRested()) this.#begin(maintenance)
    // Nothing announces that a node has room again, so a search for one goes on.
    const isSearching = clock.now() - (this.#measured?.at ?? -Infinity) < IDLE_MS
    this.#isIdle = isHealthy && !maintenance && !this.#job && !isSearching
  }

  /** Runs a pass on a node that does not monitor the volume. */
  async #reconcileUnmonitored(signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps
    this.#job?.end.abort()
    if (clock.now() - this.#readAt < UNMONITORED_MS) return
    await this.#read(signal)
  }

  /** A job that still waits for its turn is also replaced if it now needs another kind of turn. */
  #isStillWanted({ plan }: Job, maintenance: Maintenance | undefined): boolean {
    if (maintenance === undefined || plan !== JSON.stringify(maintenance)) return false
    return this.#awaitedTurn === undefined || this.#awaitedTurn === this.#jobOf(maintenance).kind
  }

  #isRested(): boolean {
    const now = this.#deps.clock.now()
    const restMs = this.volume.belongsTo === undefined ? REST_MS.plain : REST_MS.owned
    return (
      now - this.#failedAt >= AGAIN_MS &&
      (this.#leaseState?.holder !== undefined || now - this.#changedAt >= restMs)
    )
  }

  /** Plans the next job. Nodes are asked for their statistics only if one could get a replica. */
  async #plan(
    record: CheckedRecord,
    overdue: readonly NodeId[],
    signal: AbortSignal,
  ): Promise<Maintenance | undefined> {
    const { clock, random, members } = this.#deps
    const { scrub, createdAt } = this.volume
    const scrubMs = this.#config.volumeScrubDays * DAY_MS
    const isScrubDue = scrubMs > 0 && Math.abs(clock.unixMs() - (scrub?.at ?? createdAt)) >= scrubMs
    const wish = members.wishOf(this.volume)
    const isNew = (node: NodeId): boolean => copyOn(record, node) === undefined
    const isSilent = (node: NodeId): boolean =>
      record.copies.some((copy) => copy.node === node && copy.presence === 'silent')
    const replicaNodes = members
      .describe(record.copies.map(({ node }) => node))
      .map((one): KnownNode => (isSilent(one.node) ? { ...one, presence: 'away' } : one))
    const situation = { wish, record, overdue, isScrubDue, nodes: replicaNodes }
    const planWith = (others: readonly KnownNode[]): Maintenance | undefined =>
      planVolume(
        { ...situation, nodes: members.checkRules(this.volume, [...replicaNodes, ...others]) },
        members.trust,
      )
    if (!isShortOfNodes(situation, members.trust)) return planWith([])
    const others = members
      .describe(members.serving.filter(isNew))
      .filter(({ takesCopies }) => takesCopies)
    const hoped = planWith(others)
    if (hoped?.type !== 'move' || !hoped.nodes.some(isNew)) return hoped
    // Do not measure again during an unrecorded move: changing statistics would keep restarting it.
    const isBegun =
      this.#job !== undefined &&
      this.#measured?.nodes.some(
        ({ node }) => isNew(node) && members.isReached(node) && this.#job?.plan.includes(node),
      )
    if (this.#measured === undefined || (!isBegun && clock.now() - this.#measured.at >= AGAIN_MS)) {
      const asked = orderToMeasure(wish, members.checkRules(this.volume, others), random).slice(
        0,
        MEASURED_MAX,
      )
      this.#measured = { nodes: await members.measure(asked, signal), at: clock.now() }
    }
    return planWith(
      this.#measured.nodes.filter(({ node }) => isNew(node) && members.isReached(node)),
    )
  }

  #begin(maintenance: Maintenance): void {
    const end = new AbortController()
    const signal = AbortSignal.any([this.#end.signal, end.signal])
    const plan = JSON.stringify(maintenance)
    this.#log('debug', 'volume maintenance started', { plan })
    const work = async (): Promise<void> => {
      try {
        const job = this.#jobOf(maintenance)
        this.#awaitedTurn = job.kind
        using _turn = await this.#deps.heavyWork?.turn(job, { signal })
        this.#awaitedTurn = undefined
        const { scrubbed } = await this.#deps.holders.perform(this.volume, maintenance, signal)
        if (scrubbed) this.#log('info', 'a volume was scrubbed', scrubbed)
      } catch (error) {
        if (signal.aborted) return
        this.#failedAt = this.#deps.clock.now()
        this.#log('info', 'volume maintenance failed and will be retried', { why: String(error) })
      } finally {
        this.#job = undefined
      }
    }
    this.#job = { plan, end, done: work() }
  }

  #jobOf({ type }: Maintenance): HeavyJob {
    const { name } = this.volume
    // Replicas also catch up during a scrub, which must then not wait behind all other work.
    if (type === 'scrub' && this.#checked?.copies.every(isInSync))
      return { kind: 'upkeep', name: `the scrub of ${name}` }
    return {
      kind: 'copy',
      name: `the copy of ${name}`,
      rank: this.#leaseState?.record?.sizeBytes ?? 0,
    }
  }

  #logStateChange(): void {
    const { state = 'healthy', message: why = '', copies = [] } = this.view ?? {}
    // This lasts a moment after every start, and is not worth a warning.
    if (copies.some(({ isUnchecked }) => isUnchecked)) return
    const trouble = state === 'healthy' ? '' : why
    // Only the holders of replicas tell the history, and not of a volume that is being created.
    const isNews =
      state !== this.#toldState &&
      state !== 'incomplete' &&
      copies.some(({ node }) => node === this.#deps.self)
    const guest = guestNameOf(this.volume)
    const isLastReplica = copies.length === 1 && this.volume.copies > 1
    if (trouble !== this.#loggedTrouble)
      this.#log(trouble === '' ? 'info' : 'warn', 'state of a volume', {
        state,
        why,
        isNews,
        ...(guest && { guest }),
        ...(isLastReplica && { isLastReplica }),
      })
    if (state !== 'incomplete') this.#toldState = state
    this.#loggedTrouble = trouble
  }

  #log(level: 'debug' | 'info' | 'warn', event: string, fields: object): void {
    this.#deps.logger.log(level, event, { volume: this.volume.name, ...fields })
  }
}
