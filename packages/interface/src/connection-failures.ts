import type { Clock, MonotonicMs, NodeId } from './base.ts'
import { createSystemClock } from './system.ts'

/** Failures count once they have gone on for this long, which outlasts a restart of the peer. */
export const FAILING_AFTER_MS = 10_000
/** A failure is forgotten if none follows within this time. Callers retry at least each 75 s. */
export const FORGET_AFTER_MS = 90_000

/** A node that answers by other means, but accepts no connection on one of its ports. */
export interface FailingConnection {
  readonly node: NodeId
  readonly port: number
  /** The addresses that were tried, as `HOST:PORT`. */
  readonly addresses: readonly string[]
}

export interface ConnectionFailuresDeps {
  /** @default the system's clock */
  readonly clock?: Pick<Clock, 'now' | 'schedule'>
  /** Called when {@link ConnectionFailures.lasting} may have changed. */
  readonly changed?: () => void
}

interface Streak {
  readonly last: FailingConnection
  readonly since: MonotonicMs
  readonly isLasting: boolean
  readonly cancel: () => void
}

/** Tells which nodes keep failing the connections to one kind of listener. */
export class ConnectionFailures implements Disposable {
  readonly #clock: Pick<Clock, 'now' | 'schedule'>
  readonly #changed: () => void
  readonly #streaks = new Map<NodeId, Streak>()
  #isDisposed = false

  constructor({ clock = createSystemClock(), changed = () => {} }: ConnectionFailuresDeps = {}) {
    this.#clock = clock
    this.#changed = changed
  }

  /** The last failure of each node to which no connection has succeeded for 10 s or more. */
  get lasting(): FailingConnection[] {
    return [...this.#streaks.values()].flatMap(({ last, isLasting }) => (isLasting ? [last] : []))
  }

  /** Records that no address of a node could be reached. */
  failed(last: FailingConnection): void {
    if (this.#isDisposed) return
    const now = this.#clock.now()
    const { since = now, cancel: cancelEarlier } = this.#streaks.get(last.node) ?? {}
    cancelEarlier?.()
    const cancel = this.#clock.schedule(now + FORGET_AFTER_MS, () => this.clear(last.node))
    const isLasting = now - since >= FAILING_AFTER_MS
    this.#streaks.set(last.node, { last, since, isLasting, cancel })
    if (isLasting) this.#changed()
  }

  /** Forgets the failures of a node, as after a connection that has succeeded. */
  clear(node: NodeId): void {
    const streak = this.#streaks.get(node)
    streak?.cancel()
    this.#streaks.delete(node)
    if (streak?.isLasting) this.#changed()
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    for (const { cancel } of this.#streaks.values()) cancel()
    this.#streaks.clear()
  }
}
