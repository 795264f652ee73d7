import { MANAGEMENT_HOOK } from '../keys/hooks.ts'
import type { ComponentSlot, SlotDeps } from './component-slot.ts'
import { offersOf } from './reports.ts'
import type { Slots } from './slots.ts'

/** How long an unused component keeps running. Commands tend to come in bursts. */
export const LINGER_MS = 60_000
/**
 * The delay before restarting a component that has records in the shared state but failed to start.
 */
export const RETRY_MS = 5_000
/** How often components are polled. It bounds the delay until their offers are published. */
const POLL_INTERVAL_MS = 500

/**
 * Starts the components that have records, stops those that nothing wants, and publishes their
 * offers. It also stops them on a revoked node, so that they need no such check of their own.
 */
export class Reconciler {
  readonly #deps: SlotDeps
  readonly #slots: Slots
  #cancel = (): void => {}

  constructor(deps: SlotDeps, slots: Slots) {
    this.#deps = deps
    this.#slots = slots
  }

  start(): void {
    const management = this.#slots.hook(MANAGEMENT_HOOK)
    for (const slot of this.#slots.local) {
      const { records, acceptsStale } = slot.component
      const changed = (areThere: boolean): void => {
        slot.hasRecords = areThere
        this.#reconcile(slot)
      }
      if (records !== undefined) management?.watch(records, changed, { acceptsStale })
    }
    this.#schedulePoll()
  }

  stop(): void {
    this.#cancel()
  }

  #schedulePoll(): void {
    const { clock } = this.#deps
    if (this.#slots.isStopped) return
    this.#cancel = clock.schedule(clock.now() + POLL_INTERVAL_MS, () => {
      this.#slots.hook(MANAGEMENT_HOOK)?.offer(offersOf(this.#slots.on))
      for (const slot of this.#slots.all) this.#reconcile(slot)
      this.#schedulePoll()
    })
  }

  #reconcile(slot: ComponentSlot): void {
    const { clock, logger } = this.#deps
    const now = clock.now()
    if (this.#slots.isStopped) return
    // A revoked node does no work for the network, and so closes the ports of that work.
    const mayWork = this.#deps.isSelfRevoked?.() !== true
    if (slot.phase === 'on') {
      if (this.#isNeeded(slot) || (mayWork && (slot.hasRecords || slot.isBusy))) slot.wantedAt = now
      else if (!mayWork || now >= slot.wantedAt + LINGER_MS) void slot.end()
    } else if (slot.phase === 'off' && slot.hasRecords && mayWork) {
      const { failure, component } = slot
      if (failure && now < failure.at + RETRY_MS) return
      slot.start().catch((error: unknown) => {
        logger.log(failure ? 'debug' : 'error', 'component not started', {
          component: component.name,
          error,
        })
      })
    }
  }

  /** Returns true if the node itself, a command or another component needs it. */
  #isNeeded(slot: ComponentSlot): boolean {
    if (slot.component.starts === 'always' || slot.calls > 0) return true
    return this.#slots.all.some(
      (one) => (one.running ?? one.phase !== 'off') && one.needs.includes(slot),
    )
  }
}
