import { isFullNode, type Offer, ReconcileLoop } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { pause, within } from '@mycelium/interface/system'
import { stateBy } from '../core/status/project-health.ts'
import { untilNextRound } from '../core/status/round-times.ts'
import type { ServiceStatus } from '../core/status/service-status.ts'
import { TroubleChanges } from '../core/status/trouble-changes.ts'
import { troublesOf } from '../core/status/troubles.ts'
import { type ProjectRoom, shortagesOf } from '../core/status/usage.ts'
import type { ProjectEngine } from '../engine/project-engine.ts'
import { Resumer } from './deploy/resumer.ts'
import type { Context } from './context.ts'
import { MEASURE_MS_MAX } from './status/usage.ts'
import { withEngine } from './guest/engine-access.ts'
import { CANDIDATE_KINDS, type Follower } from './git/follower.ts'
import { lackingProgramOffers } from './status/git-programs.ts'
import { findGuest } from './guest/vm.ts'
import { healthOffer, offeredHealth, signsOffer, watchersOf } from './status/health-offers.ts'
import type { Prober } from './status/prober.ts'
import type { ProjectRecord } from './store.ts'
import { hasJustChanged, offeredFacts } from './status/troubles.ts'
import { runGuarded } from './updates/guard.ts'

/** The service that each full node running this component announces. */
const SERVICE = 'mycelium-projects'
/** The interval for acting on changes, and for retrying an engine. */
const POLL_INTERVAL_MS = 2_000
/** The wait after a measurement of disks and shares that has failed, or has found a shortage. */
const MEASURE_AGAIN_MS = 20_000
/** A measurement counts until this many later ones have failed. */
const FAILURES_MAX = 3
/** A share counts as silent if it is so again after this time, which outlasts a takeover. */
const CONFIRM_MS = 5_000

interface Watch {
  readonly name: string
  readonly end: AbortController
  done?: Promise<void>
  containers?: readonly ServiceStatus[]
  room?: ProjectRoom
  /** The measurements in a row that have failed. */
  failure?: { readonly count: number; readonly message: string } | undefined
}

/** The background loop of a full node. It publishes health, and finishes interrupted changes. */
export class Reconciler {
  readonly #context: Context
  readonly #prober: Prober
  readonly #follower: Follower
  /** The running health watches, by project id. */
  readonly #watches = new Map<string, Watch>()
  /** The troubles that the history has been told of, by project id. */
  #changes = new Map<string, TroubleChanges>()

  constructor(context: Context, follower: Follower, prober: Prober) {
    this.#context = context
    this.#follower = follower
    this.#prober = prober
  }

  get offers(): readonly Offer[] {
    if (!isFullNode(this.#context)) return []
    const health = [...this.#watches.values()].flatMap(({ name, containers, room, failure }) => {
      if (containers === undefined) return []
      const shortages = room && shortagesOf(room, containers)
      const isKnown = room !== undefined && (failure?.count ?? 0) < FAILURES_MAX
      const unmeasured = isKnown ? undefined : failure?.message
      return [
        healthOffer(name, containers),
        signsOffer(name, containers, { shortages, unmeasured }),
      ]
    })
    return [{ service: SERVICE }, ...health, ...this.#prober.offers, ...lackingProgramOffers()]
  }

  /** Runs until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { records, membership } = this.#context
    const init = { name: 'projects', intervalMs: POLL_INTERVAL_MS, signal }
    const probing = this.#prober.run(signal)
    const resumer = new Resumer(this.#context, (context, name, call) =>
      runGuarded(context, name, call, CANDIDATE_KINDS),
    )
    await new ReconcileLoop(this.#context, init).run(async () => {
      const own = records.all.filter(({ keys }) => membership.node in keys)
      resumer.pass(own, signal)
      const watched = own.filter((record) => this.#isWatcher(record))
      await this.#watchOnly(own.filter((one) => watched.includes(one) || this.#awaitsWatcher(one)))
      this.#recordChanges(watched)
      this.#follower.pass(watched, signal)
      for (const record of watched)
        await this.#forgetFailure(record, signal).catch(this.#noteOf(record))
    })
    await this.#watchOnly([])
    await Promise.all([probing, resumer.untilEnded(), this.#follower.untilEnded()])
  }

  /**
   * True if this node watches the project's health: it has the lowest id of the reachable key
   * holders. Watchers only read, so an overlap is safe.
   */
  #isWatcher({ keys, stage }: ProjectRecord): boolean {
    const { directory, membership } = this.#context
    const able = directory
      .offersOf(SERVICE)
      .filter(({ node, isReached }) => isReached && node in keys)
    return stage !== 'new' && able.every(({ node }) => node >= membership.node)
  }

  /** True if this node still watches the project, and its successor has published nothing yet. */
  #awaitsWatcher({ id, name }: ProjectRecord): boolean {
    const { directory, membership } = this.#context
    const isAlone = watchersOf(directory, name).every((node) => node >= membership.node)
    return this.#watches.has(id) && isAlone
  }

  async #watchOnly(records: readonly ProjectRecord[]): Promise<void> {
    for (const [id, { end, done }] of this.#watches) {
      if (records.some((record) => record.id === id)) continue
      end.abort()
      await done
    }
    for (const record of records.filter(({ id }) => !this.#watches.has(id))) {
      const watch: Watch = { name: record.name, end: new AbortController() }
      this.#watches.set(record.id, watch)
      watch.done = this.#watch(record, watch)
        .catch(this.#noteOf(record))
        .finally(() => this.#watches.delete(record.id))
    }
  }

  async #watch(record: ProjectRecord, watch: Watch): Promise<void> {
    const context = this.#context
    const { signal } = watch.end
    if ((await findGuest(context, record, { signal }))?.state !== 'running') return
    await withEngine(context, record, async (engine) => {
      let measuring: Promise<void> | undefined
      try {
        for await (const containers of engine.watch({ signal })) {
          // Without its disks, the health would hide a full one for a moment.
          if (!measuring) await this.#measure(engine, record, watch)
          measuring ??= this.#keepMeasuring(engine, record, watch)
          watch.containers = containers
        }
      } finally {
        watch.end.abort()
        await measuring
      }
    })
  }

  /** Runs until the watch ends. Never rejects. */
  async #keepMeasuring(engine: ProjectEngine, record: ProjectRecord, watch: Watch): Promise<void> {
    const { signal } = watch.end
    const { clock } = this.#context
    for (;;) {
      const found = watch.room && Object.values(shortagesOf(watch.room, [])).flat()
      const isCalm = watch.failure === undefined && found?.length === 0
      const waitMs = isCalm ? untilNextRound(record.id, clock.unixMs()) : MEASURE_AGAIN_MS
      await pause(waitMs, signal, clock)
      if (signal.aborted) return
      await this.#measure(engine, record, watch)
    }
  }

  /** If it fails, the last measurement stays. Never rejects. */
  async #measure(engine: ProjectEngine, record: ProjectRecord, watch: Watch): Promise<void> {
    const { signal } = watch.end
    const measure = () => within(MEASURE_MS_MAX, signal, (signal) => engine.room({ signal }))
    try {
      const room = await measure()
      const known = watch.room?.silentShares ?? {}
      const isNews = Object.keys(room.silentShares).some((share) => !(share in known))
      if (isNews) await pause(CONFIRM_MS, signal, this.#context.clock)
      watch.room = isNews ? await measure() : room
      watch.failure = undefined
    } catch (error) {
      watch.failure = { count: (watch.failure?.count ?? 0) + 1, message: messageOf(error) }
      this.#noteOf(record)(error)
    }
  }

  /** Once a version has outlived its failure, later troubles are no reason to undo it. */
  async #forgetFailure(record: ProjectRecord, signal: AbortSignal): Promise<void> {
    const context = this.#context
    const isOver = (now: ProjectRecord): boolean =>
      now.hasFailedChange === true &&
      (now.underway ?? now.pending) === undefined &&
      !hasJustChanged(context, now) &&
      stateBy(offeredHealth(context.directory, now.name)) === 'running'
    const forget = (now: ProjectRecord) => (isOver(now) ? { hasFailedChange: undefined } : {})
    if (isOver(record)) await context.records.change(record, forget, { signal })
  }

  /** Tells the history when troubles begin and end. */
  #recordChanges(records: readonly ProjectRecord[]): void {
    const { clock, history } = this.#context
    const before = this.#changes
    this.#changes = new Map()
    for (const record of records) {
      const { id, name } = record
      const changes = before.get(id) ?? new TroubleChanges()
      this.#changes.set(id, changes)
      const facts = offeredFacts(this.#context, record)
      // An engine that does not answer proves no trouble to be over.
      if (facts.conditions === undefined) continue
      for (const { hasBegun, message } of changes.step(troublesOf(facts), clock.now())) {
        history?.record({
          type: hasBegun ? 'project.trouble-begun' : 'project.trouble-ended',
          subject: name,
          message: hasBegun
            ? `The project ${name} has a problem: ${message}.`
            : `A problem of the project ${name} is over. It was: ${message}.`,
          isTrouble: hasBegun,
        })
      }
    }
  }

  #noteOf({ name: project }: ProjectRecord): (error: unknown) => void {
    return (error) =>
      this.#context.logger.log('debug', 'reconciling a project failed and will be retried', {
        project,
        error: String(error),
      })
  }
}
