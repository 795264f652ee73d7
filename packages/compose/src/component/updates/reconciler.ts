/** The background loop that checks for newer versions, and begins scheduled updates. */
import { acquireLock, codeOf, ReconcileLoop } from '@mycelium/component'
import { openSpanOf } from '@mycelium/component/core'
import { pause, within } from '@mycelium/interface/system'
import { UPDATED_PARTS } from '../../constants.ts'
import type { Payer } from '../../core/fair-share.ts'
import { stateBy } from '../../core/status/project-health.ts'
import { isHalted } from '../../core/updates/outcomes.ts'
import { hubObstacleOf, isAttemptDue, isCheckDue, windowOf } from '../../core/updates/schedule.ts'
import { type Call, localCall } from '../call.ts'
import type { Context } from '../context.ts'
import { findGuest } from '../guest/vm.ts'
import { offeredHealth, offeredUnanswered } from '../status/health-offers.ts'
import { withProjectLock } from '../project-lock.ts'
import type { ProjectRecord } from '../store.ts'
import { attemptUpdate, type DueAttempt } from './attempt.ts'
import { checkImages, checkSystem } from './check.ts'
import { changeUpdates, type NetworkUpdates } from '../update-store.ts'
import { isTurnTaken, turnLeaseOf } from './turn.ts'

/** Windows begin at whole minutes. A pass with nothing to do reads only cached records. */
const INTERVAL_MS = 60_000
/** A project that was given up counts as repaired if it is well after this time. */
const HALTED_MS_MIN = 600_000
/** The limit of a daily check. Commands wait for it, because it has the project's lock. */
const CHECK_MS_MAX = 90_000
const UPDATE_JOB = { kind: 'upkeep', name: 'a scheduled update' } as const

interface Job {
  readonly run: (call: Call) => Promise<unknown>
  /** The update that it attempts, if it is no check or repair. */
  readonly due?: Due
}

type Due = Omit<DueAttempt, 'preempted'>

const isOfOwner = ({ record }: Due): boolean => record.namespace === undefined
const leaseOf = ({ due }: Job): string => turnLeaseOf(due?.record.namespace)

export class UpdateReconciler {
  readonly loop: ReconcileLoop
  readonly #context: Context
  readonly #makesChecks: boolean
  readonly #stopped: AbortSignal
  readonly #startedAt: number

  /** @param makesChecks - false if it is to ask registries and Debian only for scheduled updates */
  constructor(context: Context, makesChecks: boolean, stopped: AbortSignal) {
    this.#context = context
    this.#makesChecks = makesChecks
    this.#stopped = stopped
    this.#startedAt = context.clock.now()
    const init = { name: 'updates', intervalMs: INTERVAL_MS, failureLevel: 'debug' } as const
    this.loop = new ReconcileLoop(context, { ...init, signal: stopped })
  }

  /** Runs until the component stops. Never rejects. */
  async run(): Promise<void> {
    await this.loop.run(() => this.#pass())
  }

  /** Each job changes a record, which wakes the loop for the next. */
  async #pass(): Promise<void> {
    const context = this.#context
    const { records, updates, clock, heavyWork } = context
    const signal = this.#stopped
    const expected = this.#nextJob(records.all, updates.cached)
    if (expected === undefined) return
    // The window may close meanwhile, so the job is chosen afterwards.
    using _turn = expected.due && (await heavyWork?.turn(UPDATE_JOB, { signal }))
    await using lock = await acquireLock(context, leaseOf(expected), { wait: false, signal })
    using call = localCall(lock.signal, clock)
    const job = this.#nextJob(await records.list(call), await updates.read(call))
    if (job && leaseOf(job) === leaseOf(expected)) await job.run(call)
  }

  #own(all: readonly ProjectRecord[]): ProjectRecord[] {
    const { node } = this.#context.membership
    return all.filter(({ keys, stage }) => node in keys && stage === 'deployed')
  }

  #nextJob(all: readonly ProjectRecord[], network: NetworkUpdates): Job | undefined {
    const context = this.#context
    const { clock } = context
    const now = clock.unixMs()
    const own = this.#own(all)
    const repaired = own.find((record) => this.#isRepaired(record, now))
    if (repaired) return { run: (call) => this.#resume(repaired, call) }
    const due = this.#nextAttempt(all, network)
    if (due) return { due, run: (call) => this.#attempt(due, call) }
    const idle = own.filter(({ namespace }) => !isTurnTaken(all, namespace, now))
    if (!this.#makesChecks || idle.length === 0) return undefined
    const isDue = (at: number | undefined) => isCheckDue(at, now, clock.now() - this.#startedAt)
    if (isDue(network.systemCheck?.at)) return { run: (call) => checkSystem(context, call) }
    const mayCheck = (payer: Payer): boolean =>
      hubObstacleOf({ payer, isDaily: true }, network.hubRequests, now) === undefined
    const [unchecked] = idle
      .filter(({ updates, namespace }) => isDue(updates?.check?.at) && mayCheck(namespace))
      .sort((one, other) => (one.updates?.check?.at ?? 0) - (other.updates?.check?.at ?? 0))
    return unchecked && { run: (call) => this.#check(unchecked, call) }
  }

  #nextAttempt(all: readonly ProjectRecord[], network: NetworkUpdates): Due | undefined {
    const now = this.#context.clock.unixMs()
    const ready = dueAttempts(this.#own(all), network, now).filter(
      ({ record }) => !isTurnTaken(all, record.namespace, now),
    )
    return ready.find(isOfOwner) ?? ready[0]
  }

  /** A node downloads for one project at a time, so a namespace makes way for the owner. */
  async #attempt(due: Due, call: Call): Promise<void> {
    const context = this.#context
    const { records, updates, clock } = context
    const ended = new AbortController()
    const watch = async (): Promise<void> => {
      while (!ended.signal.aborted) {
        await pause(INTERVAL_MS, ended.signal, clock)
        const next = this.#nextAttempt(records.all, updates.cached)
        if (next && isOfOwner(next)) ended.abort()
      }
    }
    const watching = isOfOwner(due) ? undefined : watch()
    try {
      await attemptUpdate(context, { ...due, preempted: ended.signal }, call)
    } finally {
      ended.abort()
      await watching
    }
  }

  /** A project that cannot be checked keeps its last answer, and has its next turn in a day. */
  async #check(record: ProjectRecord, call: Call): Promise<void> {
    const context = this.#context
    const { records, clock, logger } = context
    const vm = await findGuest(context, record, call)
    const wanted = { record, payer: record.namespace }
    const check = (own: Call) =>
      within(CHECK_MS_MAX, own.signal, (signal) => checkImages(context, wanted, { ...own, signal }))
    try {
      if (vm?.state === 'running' && !vm.isIsolated)
        return void (await withProjectLock(context, record.name, call, check, 'fail'))
    } catch (error) {
      if (codeOf(error) === 'ERR_LEASE_HELD' || call.signal.aborted) throw error
      // The message may quote the Compose file.
      const fields = { project: record.name, code: codeOf(error) }
      logger.log('warn', 'a project could not be checked for newer images', fields)
    }
    const at = clock.unixMs()
    await changeUpdates(records, record, (now) => ({ check: { ...now.check, at } }), call)
  }

  #isRepaired({ name, updates }: ProjectRecord, now: number): boolean {
    if (!isHalted(updates) || now < (updates?.last?.at ?? 0) + HALTED_MS_MIN) return false
    const { directory } = this.#context
    const isAnswering = Object.values(offeredUnanswered(directory, name)).flat().length === 0
    return isAnswering && stateBy(offeredHealth(directory, name)) === 'running'
  }

  async #resume(record: ProjectRecord, call: Call): Promise<void> {
    const { records } = this.#context
    await changeUpdates(
      records,
      record,
      ({ last }) => ({ last: last && { ...last, fix: undefined } }),
      call,
    )
  }
}

/** Returns the longest waiting first, so that a short window serves all projects in turn. */
function dueAttempts(records: readonly ProjectRecord[], network: NetworkUpdates, now: number) {
  const all = records.flatMap((record) =>
    UPDATED_PARTS.flatMap((part) => {
      const { schedule: own, attempts } = record.updates ?? {}
      const window = windowOf(part, { own, network: network.schedule })
      const span = window && openSpanOf(window, now)
      if (!span || !isAttemptDue(window, attempts?.[part], { ...span, now })) return []
      return { record, part, closesAt: span.closesAt, lastAt: attempts?.[part]?.at ?? 0 }
    }),
  )
  return all.sort((one, other) => one.lastAt - other.lastAt)
}
