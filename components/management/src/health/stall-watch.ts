import type { Finding } from '@mycelium/component'
import type { Stall } from '@mycelium/component/core'
import type { Clock, Logger } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { FINDINGS } from '../core/health/findings.ts'
import { StallHistory } from '../core/health/stall-history.ts'

/** Logs the stalls of a machine's processes, and makes a finding of repeated ones. */
export class StallWatch {
  readonly #deps: { readonly clock: Clock; readonly logger: Logger }
  readonly #history = new StallHistory()
  readonly #listeners = new Set<(stall: Stall) => void>()

  constructor(deps: { readonly clock?: Clock; readonly logger: Logger }) {
    this.#deps = withClock(deps)
  }

  get fault(): Finding | undefined {
    const shortage = this.#history.shortage(this.#deps.clock.now())
    return shortage && FINDINGS[`stalls-${shortage}`]()
  }

  /** @param process - which process has stalled, such as `the daemon` */
  record(process: string, stall: Stall): void {
    const { clock, logger } = this.#deps
    // A stall of the machine would otherwise be logged once for each guest.
    const isNew = this.#history.add(stall, clock.now())
    logger.log(isNew ? 'info' : 'debug', 'process stalled', { process, ...stall })
    if (isNew) for (const listener of this.#listeners) listener(stall)
  }

  /** Calls the listener once for each stall, however many processes report it. */
  follow(listener: (stall: Stall) => void): Disposable {
    this.#listeners.add(listener)
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) }
  }
}
