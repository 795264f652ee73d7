import type { Clock, Logger, NodeId, Random } from '@mycelium/interface'
import { PEERS_MAX } from './constants.ts'
import {
  createReconnect,
  type Reconnect,
  type ReconnectConfig,
  type ReconnectEffect,
  type ReconnectInput,
} from './core/reconnect.ts'

/** The maximum number of inputs buffered before the start: a learn and a forget for each peer. */
const EARLY_MAX: number = 2 * PEERS_MAX

export interface DiallerDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly isWanted: (peer: NodeId) => boolean
  /** Makes a connection or rejects. The connection table learns of it from libp2p. */
  readonly dial: (peer: NodeId, addresses: readonly string[], signal: AbortSignal) => Promise<void>
}

/** Dials peers by executing the effects of `core/reconnect.ts`. */
export class Dialler {
  readonly #deps: DiallerDeps
  readonly #core: Reconnect
  readonly #dials = new Map<NodeId, AbortController>()
  readonly #early: ReconnectInput[] = []
  #isRunning = false
  #cancelTimer = (): void => {}

  constructor(deps: DiallerDeps, config: ReconnectConfig) {
    this.#deps = deps
    this.#core = createReconnect(deps, config)
  }

  get known(): Reconnect['known'] {
    return this.#core.known
  }

  canDial(peer: NodeId): boolean {
    return this.#isRunning && this.#core.canDial(peer)
  }

  start(): void {
    this.#isRunning = true
    for (const input of this.#early.splice(0)) this.step(input)
    this.#arm()
  }

  /** Aborts pending dials, and makes no more until the next start. */
  stop(): void {
    this.#isRunning = false
    this.#cancelTimer()
    for (const controller of this.#dials.values()) controller.abort(new Error('stopped'))
  }

  /** Passes an input to the core, or buffers it while the dialler is stopped. */
  step(input: ReconnectInput): void {
    if (!this.#isRunning && this.#early.length < EARLY_MAX) this.#early.push(input)
    if (!this.#isRunning) return
    const now = this.#deps.clock.now()
    for (const effect of this.#core.step(input, now)) this.#execute(effect)
    this.#arm()
  }

  #execute(effect: ReconnectEffect): void {
    switch (effect.type) {
      case 'dial':
        void this.#dial(effect.peer, effect.addresses)
        break
      case 'cancel':
        this.#dials.get(effect.peer)?.abort(new Error('not wanted any more'))
        break
      case 'full':
        this.#deps.logger.log('warn', 'too many known peers', { peer: effect.peer })
        break
    }
  }

  /** Dials a peer and reports the end of the dial to the core. Never rejects. */
  async #dial(peer: NodeId, addresses: readonly string[]): Promise<void> {
    const controller = new AbortController()
    this.#dials.set(peer, controller)
    try {
      await this.#deps.dial(peer, addresses, controller.signal)
    } catch (error) {
      this.#deps.logger.log('debug', 'dial failed', { peer, error: String(error) })
    }
    this.#dials.delete(peer)
    this.step({ type: 'dialled', peer })
  }

  #arm(): void {
    this.#cancelTimer()
    if (!this.#isRunning) return
    const at = this.#core.nextDeadline()
    if (at === undefined) return
    this.#cancelTimer = this.#deps.clock.schedule(at, () => this.step({ type: 'tick' }))
  }
}
