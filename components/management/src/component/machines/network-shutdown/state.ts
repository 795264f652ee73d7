import { NotReadyError, SHUTDOWN_PHASES, type ShutdownPhase } from '@mycelium/component'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { ShutdownReport } from '../commands.ts'

/**
 * How long a node takes part after the last request. A round of requests takes at most half of it.
 * After that the node that ran the command has failed, and the guests start again.
 */
const HOLD_MS = 60_000

/** What one daemon knows of a shutdown. It stores nothing, so the next one starts as usual. */
export class ShutdownState implements Disposable {
  readonly #clock: Clock
  readonly #report = Promise.withResolvers<ShutdownReport>()
  readonly #stopped = new AbortController()
  #phase: ShutdownPhase | undefined
  #until: MonotonicMs = -Infinity
  /** The shutdown that this node runs, which a repeated command joins. */
  running: Promise<ShutdownReport> | undefined
  /** The flush of this machine's disk, which may outlast the request that began it. */
  syncing: Promise<string | undefined> | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get phase(): ShutdownPhase | undefined {
    return this.#clock.now() < this.#until ? this.#phase : undefined
  }

  /** True once this daemon has been told to stop. */
  get isOver(): boolean {
    return this.#until === Infinity
  }

  /** Resolves when this daemon is told to stop, whichever node has run the command. */
  get report(): Promise<ShutdownReport> {
    return this.#report.promise
  }

  /** Aborts when the daemon stops. */
  get stopped(): AbortSignal {
    return this.#stopped.signal
  }

  /** Takes in a request. The phase never goes back, since two nodes may run the command at once. */
  advance(phase: ShutdownPhase): void {
    const before = this.phase
    if (before === undefined) this.syncing = undefined
    this.#phase = SHUTDOWN_PHASES.findLast((one) => one === phase || one === before)
    this.#until = Math.max(this.#until, this.#clock.now() + HOLD_MS)
  }

  finish(report: ShutdownReport): void {
    this.advance('flush')
    this.#until = Infinity
    this.#report.resolve(report)
  }

  [Symbol.dispose](): void {
    this.#stopped.abort(new NotReadyError('the node is stopping'))
  }
}
