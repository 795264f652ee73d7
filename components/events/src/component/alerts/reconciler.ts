/**
 * The background loop of alerts. One full node holds a lease, checks the network and sends. A full
 * node that finds no such sender, and cannot become it, reports that itself.
 */
import { codeOf, type Finding, isFullNode, ReconcileLoop } from '@mycelium/component'
import { withTimeout } from '@mycelium/interface/system'
import { MANAGER_LEASES, ManagerLease } from '@mycelium/management/component'
import { NO_MAJORITY, noMajorityFinding } from '../../core/findings.ts'
import { ownName } from '../context.ts'
import { Announcer } from './announcer.ts'
import { sendHeartbeat } from './deliver.ts'
import { networkNameOf, readOverview } from './describe.ts'
import type { AlertsContext, Receiver } from './store.ts'

/** The network is checked this many times per delay, and at least every `CHECK_MS_MAX`. */
const CHECKS_PER_DELAY = 4
const CHECK_MS_MAX = 15_000
/** How long a request to the shared state may take. */
const STATE_MS_MAX = 5_000
/** A restored state grants no lease for a minute after its start. */
const RESTORED_MS_MAX = 90_000

/** The time in which this node holds the lease. */
interface Term {
  readonly announcer: Announcer
  readonly signal: AbortSignal
}

export class Reconciler {
  readonly loop: ReconcileLoop
  readonly #context: AlertsContext
  readonly #delayMs: number
  readonly #stopped: AbortSignal
  readonly #startedAt: number
  readonly #lease: ManagerLease
  /** It tells only of this node's own loss of the majority. */
  readonly #own: Announcer
  #term: Term | undefined

  constructor(context: AlertsContext, delayMs: number, stopped: AbortSignal) {
    this.#context = context
    this.#delayMs = delayMs
    this.#stopped = stopped
    this.#startedAt = context.clock.now()
    this.#lease = new ManagerLease(context, 'alerts')
    this.#own = new Announcer(context, { delayMs })
    const intervalMs = Math.min(delayMs / CHECKS_PER_DELAY, CHECK_MS_MAX)
    const init = { name: 'alerts', intervalMs, signal: stopped, failureLevel: 'debug' } as const
    this.loop = new ReconcileLoop(context, init)
  }

  get faults(): readonly Finding[] {
    return this.#term?.announcer.deliveries.faults ?? []
  }

  /** Runs until the component stops. Never rejects. */
  async run(): Promise<void> {
    await this.loop.run(() => this.#pass())
    await this.#own.deliveries.idle()
    await this.#resign()
  }

  async #pass(): Promise<void> {
    const context = this.#context
    const canSend = context.receivers.all.some(({ sealed }) => context.membership.node in sealed)
    if (!isFullNode(context) || !canSend) return await this.#resign()
    const hasSender = (await this.#contend()) && (!this.#term || (await this.#send(this.#term)))
    const name = ownName(context)
    const findings = hasSender ? [] : [noMajorityFinding(name)]
    const occasion = { network: networkNameOf(context), verdict: `${name} reaches a majority.` }
    this.#own.announce({ ...occasion, findings, isComplete: true }, this.#stopped)
  }

  /** Takes the lease if it is free. Returns true if any node holds it, or soon will. */
  async #contend(): Promise<boolean> {
    const { leases, receivers } = this.#context
    if (this.#term?.signal.aborted === false) return true
    await this.#resign()
    try {
      const view = await this.#inTime((signal) => leases.read(MANAGER_LEASES.alerts, { signal }))
      if (view.holder !== undefined) return true
      await this.#inTime((signal) => this.#lease.hold(signal))
      const told = await this.#inTime((signal) => receivers.list({ signal }))
      const changed = (): void => this.loop.wake()
      const announcer = new Announcer(this.#context, { delayMs: this.#delayMs, told, changed })
      this.#term = { announcer, signal: await this.#lease.hold(this.#stopped) }
      return true
    } catch (error) {
      this.#stopped.throwIfAborted()
      return codeOf(error) === 'ERR_LEASE_HELD' || (await this.#awaitsLeases())
    }
  }

  /** True if a majority answers, but may have been restored too recently to grant a lease. */
  async #awaitsLeases(): Promise<boolean> {
    const { clock, receivers } = this.#context
    if (clock.now() - this.#startedAt > RESTORED_MS_MAX) return false
    return await this.#inTime((signal) => receivers.list({ signal })).then(
      () => true,
      () => false,
    )
  }

  /** Checks the network and sends what is due. Returns false if this node has no majority. */
  async #send({ announcer, signal }: Term): Promise<boolean> {
    const { receivers } = this.#context
    // A save that fails is repeated in the next pass.
    const saved = this.#save(announcer).catch(() => {})
    const [overview] = await Promise.all([readOverview(this.#context, signal), saved])
    if (overview.findings.some(({ key }) => key === NO_MAJORITY)) return false
    announcer.announce(overview, signal)
    for (const receiver of receivers.all.filter(({ kind }) => kind === 'heartbeat'))
      announcer.deliveries.start(receiver, (target) => sendHeartbeat(target, signal))
    return true
  }

  /** Stores what has been sent. While that fails, this node still knows it, and repeats nothing. */
  async #save(announcer: Announcer): Promise<void> {
    const { receivers } = this.#context
    for (const { id, name, open, remindedAt } of receivers.all) {
      const told = { open: announcer.open.get(id) ?? [], remindedAt: announcer.remindedAt.get(id) }
      if (JSON.stringify(told) === JSON.stringify({ open, remindedAt })) continue
      const updated = (now: Receiver | undefined) => (now?.id === id ? { ...now, ...told } : now)
      await this.#inTime((signal) => receivers.replace(name, updated, { signal }))
    }
  }

  async #resign(): Promise<void> {
    await this.#term?.announcer.deliveries.idle()
    this.#term = undefined
    await this.#lease.release()
  }

  #inTime<Result>(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const { clock } = this.#context
    return withTimeout({ clock, ms: STATE_MS_MAX, signal: this.#stopped }, work)
  }
}
