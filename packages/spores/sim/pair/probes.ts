/** Simulates one run's probes of other machines, which a paused process still answers. */
import type { NodeId } from '@mycelium/interface'
import type { Host } from '@mycelium/simulator'
import type { WatchMachine } from '../../src/replica/peer-probes.ts'

/** The interval between probes, as in `@mycelium/rhizomorph`. */
const PROBE_MS = 40

export class SimProbes {
  readonly #host: Host
  readonly #isReachable: (node: NodeId) => boolean
  readonly #reports = new Set<(isDown: boolean) => void>()

  constructor(host: Host, isReachable: (node: NodeId) => boolean) {
    this.#host = host
    this.#isReachable = isReachable
  }

  readonly watchMachine: WatchMachine = (node, { quietMs, probes, heardAt, signal }, changed) => {
    const { clock } = this.#host
    const silentMs = quietMs + probes * PROBE_MS
    let wasDown = false
    const report = (isDown: boolean): void => {
      if (isDown !== wasDown) changed((wasDown = isDown))
    }
    const check = (): void => {
      if (signal.aborted) return
      const dueAt = (heardAt() ?? Infinity) + silentMs
      const isSilent = clock.now() >= dueAt
      clock.schedule(Math.min(isSilent ? Infinity : dueAt, clock.now() + silentMs), check)
      report(isSilent && !this.#isReachable(node))
    }
    this.#reports.add(report)
    signal.addEventListener('abort', () => this.#reports.delete(report))
    check()
  }

  /** Reports every watched machine as down, whatever its state. */
  misjudge(): void {
    const { clock } = this.#host
    clock.schedule(clock.now(), () => [...this.#reports].forEach((report) => report(true)))
  }
}
