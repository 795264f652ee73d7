import type { Finding } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import type { Target } from './commands.ts'
import { FINDINGS } from './findings.ts'
import { type AlertsContext, openTarget, type Receiver } from './store.ts'

interface Delivery {
  readonly underWay?: Promise<void>
  /** Why the last attempt failed. */
  readonly failure?: string | undefined
  readonly notBefore: number
}

/** Runs deliveries in the background, one per receiver, so that a slow one delays no other. */
export class Deliveries {
  readonly #context: AlertsContext
  readonly #pauseMs: number
  readonly #byId = new Map<string, Delivery>()

  /** @param pauseMs - the time between two heartbeats, and between two attempts of an alert */
  constructor(context: AlertsContext, pauseMs: number) {
    this.#context = context
    this.#pauseMs = pauseMs
  }

  get faults(): Finding[] {
    return this.#context.receivers.all.flatMap(({ id, name, host }) => {
      const { failure } = this.#byId.get(id) ?? {}
      if (failure === undefined) return []
      return FINDINGS['alert-undelivered']({ receiver: name, host, failure })
    })
  }

  /** Starts `work`, unless the receiver is busy or must still pause. */
  start(receiver: Receiver, work: (target: Target) => Promise<void>): void {
    const { id, kind } = receiver
    const now = this.#context.clock.now()
    const { notBefore = now, failure } = this.#byId.get(id) ?? {}
    if (now < notBefore) return
    const later = now + this.#pauseMs
    const attempt = async (): Promise<void> => await work(openTarget(this.#context, receiver))
    const underWay = attempt().then(
      () => void this.#byId.set(id, { notBefore: kind === 'heartbeat' ? later : now }),
      (error: unknown) => void this.#byId.set(id, { notBefore: later, failure: messageOf(error) }),
    )
    this.#byId.set(id, { underWay, failure, notBefore: Infinity })
  }

  /** Resolves when no delivery is under way. */
  async idle(): Promise<void> {
    await Promise.all([...this.#byId.values()].flatMap(({ underWay }) => underWay ?? []))
  }
}
