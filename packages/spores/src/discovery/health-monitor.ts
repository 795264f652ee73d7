/** Probes one instance at an interval, and reports when its health changes. */
import type { Clock } from '@mycelium/interface'
import { pause, withTimeout } from '@mycelium/interface/system'
import { afterProbe, type ProbeState } from '../core/discovery/health-check.ts'
import type { ProbeConfig } from './probe-config.ts'

export interface HealthMonitorDeps {
  readonly clock: Clock
  /** Is called with the first result, and after that only when the health changes. */
  readonly changed: (health: ProbeState['health']) => void
}

/** It starts at once and runs until `stop`. Probes never overlap. */
export class HealthMonitor {
  /** Resolves after the first probe, or when the monitor stops. */
  readonly probed: Promise<void>
  /** Why the last probe failed, or `undefined` if it passed. */
  failure: string | undefined
  readonly #deps: HealthMonitorDeps
  readonly #config: ProbeConfig
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  #state: ProbeState | undefined

  constructor(deps: HealthMonitorDeps, config: ProbeConfig) {
    this.#deps = deps
    this.#config = config
    this.probed = this.#probe()
    this.#running = this.probed.then(() => this.#repeat())
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new Error('the probe has stopped'))
    await this.#running
  }

  async #repeat(): Promise<void> {
    const { signal } = this.#stopped
    while (!signal.aborted) {
      await pause(this.#config.everyMs, signal, this.#deps.clock)
      await this.#probe()
    }
  }

  async #probe(): Promise<void> {
    const { clock, changed } = this.#deps
    const { target, timeoutMs } = this.#config
    const { signal } = this.#stopped
    try {
      const { probe } = await import('./probe.ts')
      await withTimeout({ clock, ms: timeoutMs, signal }, (timeout) => probe(target, timeout))
      this.failure = undefined
    } catch (error) {
      // A refused connection to a name with several addresses has a code, but no message.
      const { message, code } = error as NodeJS.ErrnoException
      this.failure = message.trim() || String(code)
    }
    if (signal.aborted) return
    const before = this.#state?.health
    this.#state = afterProbe(this.#state, this.failure === undefined, this.#config)
    if (this.#state.health !== before) changed(this.#state.health)
  }
}
