/** The manager of drains and reboots. */
import {
  type Departure,
  isFullNode,
  isReachable,
  ReconcileLoop,
  withRemedy,
} from '@mycelium/component'
import { isRevoked } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { type DrainFinding, nextReboot, stepDrain, stepReboot } from '../../core/drain-steps.ts'
import { type Drain, drainIn, type Reboot, type TurnRecord } from '../../core/turn.ts'
import { ManagerLease } from '../manager-lease.ts'
import { assess } from './assess.ts'
import { type Context, REBOOT_SERVICE, stateOf } from './context.ts'
import { describeDrain } from './describe.ts'
import { ask } from './peer-rpc.ts'
import { isSame } from './store.ts'

/** The time between the steps of a drain. */
const STEP_MS = 500
/** How often a drained machine that is still on is checked again, and a due reboot looked for. */
const WATCH_MS = 3_000

type Leaving = Omit<Departure, 'scope'>

/**
 * Advances the record while there is work, on the one full node that holds the lease. It keeps no
 * state of its own, so the next holder goes on from the record.
 */
export class Manager {
  /** Resolves when the manager has stopped. */
  readonly ended: Promise<void>
  readonly #context: Context
  readonly #loop: ReconcileLoop
  /** Why the last action on a machine has failed, by node. */
  readonly #failures = new Map<string, string>()
  readonly #lease: ManagerLease

  constructor(context: Context, signal: AbortSignal) {
    this.#context = context
    this.#lease = new ManagerLease(context, 'machines')
    const intervalMs = (): number => {
      const { drains, queue, window } = context.store.cached
      if (drains.some(({ phase }) => phase !== 'drained')) return STEP_MS
      return (drains[0] ?? queue ?? window) ? WATCH_MS : Infinity
    }
    const init = { name: 'machines', intervalMs, retryMs: STEP_MS, signal }
    this.#loop = new ReconcileLoop(context, { ...init, failureLevel: 'debug' })
    this.ended = this.#loop.run(() => this.#reconcile(signal)).then(() => this.#lease.release())
  }

  wake(): void {
    this.#loop.wake()
  }

  async #reconcile(stopped: AbortSignal): Promise<void> {
    const { store } = this.#context
    if (!isFullNode(this.#context) || !this.#hasWork(store.cached))
      return await this.#lease.release()
    const options = { signal: await this.#lease.hold(stopped) }
    for (const { node } of store.cached.drains) await this.#advance(node, options)
    const record = await store.read(options)
    const reboot = this.#nextReboot(record)
    const next = reboot
      ? await this.#beginReboot(record, reboot, options)
      : { ...record, rebootWaits: undefined }
    await this.#commit(record, next, options)
  }

  /** It looks only at what this node knows already, so a network at rest sends nothing. */
  #hasWork(record: TurnRecord): boolean {
    const isDue = record.drains.some((drain) => this.#isDue(drain))
    return isDue || (record.rebootWaits ?? this.#nextReboot(record)) !== undefined
  }

  #isDue({ node, phase }: Drain): boolean {
    return (
      phase !== 'drained' ||
      isReachable(this.#context, node as NodeId) ||
      isRevoked(this.#context.membership, node)
    )
  }

  async #advance(node: string, options: AbortOptions): Promise<void> {
    const { store, logger, workload } = this.#context
    const record = await store.read(options)
    const drain = drainIn(record, node)
    if (drain === undefined || !this.#isDue(drain)) return
    const leaving = { ...drain, node: node as NodeId, state: stateOf(drain) }
    const finding = await this.#find(node, options, () =>
      drain.phase === 'resuming'
        ? this.#resume(leaving, options)
        : this.#check(record, leaving, options),
    )
    const step = stepDrain(record, drain, finding, this.#failures.get(node))
    if (!(await this.#commit(record, step.record, options))) return
    const after = drainIn(step.record, node)
    const state = after ? describeDrain(after) : 'in service'
    if (after?.phase !== drain.phase && !isRevoked(this.#context.membership, node))
      logger.log('info', 'a drain has advanced', { node, state })
    this.#failures.delete(node)
    try {
      if (step.action === 'reboot') {
        await ask(this.#context, leaving.node, { type: 'reboot' }, options)
      } else if (step.action === 'move') {
        if (isReachable(this.#context, leaving.node))
          await ask(this.#context, leaving.node, { type: 'drain', departure: leaving }, options)
        await workload?.drain?.({ ...leaving, scope: 'network' }, options)
      }
    } catch (error) {
      this.#failures.set(node, withRemedy(error))
    }
  }

  async #find<Found>(
    node: string,
    { signal }: AbortOptions,
    find: () => Promise<Found>,
  ): Promise<Found | Extract<DrainFinding, { type: 'revoked' | 'failed' }>> {
    if (isRevoked(this.#context.membership, node)) return { type: 'revoked' }
    try {
      return await find()
    } catch (error) {
      signal?.throwIfAborted()
      return { type: 'failed', why: withRemedy(error) }
    }
  }

  async #check(record: TurnRecord, leaving: Leaving, options: AbortOptions) {
    return { type: 'leaving', ...(await assess(this.#context, record, leaving, options)) } as const
  }

  async #resume(departure: Leaving, options: AbortOptions): Promise<DrainFinding> {
    const { node } = departure
    if (!isReachable(this.#context, node))
      return { type: 'returning', waits: [`${node} to be reachable`] }
    const { waits = [] } = await ask(this.#context, node, { type: 'resume', departure }, options)
    const shared = await this.#context.workload?.resume?.(
      { ...departure, scope: 'network' },
      options,
    )
    return { type: 'returning', waits: [...waits, ...(shared ?? [])] }
  }

  #nextReboot(record: TurnRecord): Reboot | undefined {
    const { directory, clock } = this.#context
    const asking = directory
      .offersOf(REBOOT_SERVICE)
      .filter(({ isReached }) => isReached)
      .map(({ node, details }) => ({ node, bootId: details?.['bootId']?.[0] ?? '' }))
    const { timeZone } = record.window ?? {}
    const timeOfDay =
      timeZone === undefined || asking.length === 0
        ? ''
        : new Date(clock.unixMs()).toLocaleTimeString('en-GB', { timeZone, timeStyle: 'short' })
    return nextReboot(record, asking, timeOfDay)
  }

  async #beginReboot(record: TurnRecord, reboot: Reboot, options: AbortOptions) {
    const node = reboot.node as NodeId
    const leaving = { node, state: 'maintenance', accepted: reboot.accepted, moved: [] } as const
    const finding = await this.#find(node, options, async () => {
      const found = await this.#check(record, leaving, options)
      if (found.machine) await ask(this.#context, node, { type: 'check-reboot' }, options)
      return found
    })
    const { authorities = [] } = this.#context.membership.status().network ?? {}
    const absent = authorities.filter(
      (one) => !isReachable(this.#context, one) && !drainIn(record, one)?.isForGood,
    )
    return stepReboot(record, reboot, finding, absent)
  }

  /** Stores the next record. Returns false if the record is no longer the one it was made from. */
  async #commit(before: TurnRecord, after: TurnRecord, options: AbortOptions): Promise<boolean> {
    let isCurrent = false
    await this.#context.store.change((now) => {
      isCurrent = isSame(now, before)
      return isCurrent ? after : now
    }, options)
    return isCurrent
  }
}
