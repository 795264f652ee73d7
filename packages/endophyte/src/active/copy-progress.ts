import type { BulkChannel, Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { RamPrimary } from '@mycelium/ram'
import type { EndophyteEvents } from '../host-types.ts'

/** The percentage at which a guest's disk is copied, and its memory begins. */
const DISK_PERCENT = 90
const POLL_INTERVAL_MS = 1_000

export interface CopyProgressDeps {
  readonly clock: Clock
  readonly signal: AbortSignal
  emit(name: 'copy', detail: EndophyteEvents['copy']): void
}

/** Reports how much of a guest has been copied to a standby through one channel. */
export class CopyProgress {
  readonly #deps: CopyProgressDeps
  readonly #channel: Pick<BulkChannel, 'remote' | 'state'>
  #percent: number | undefined

  constructor(deps: CopyProgressDeps, channel: Pick<BulkChannel, 'remote' | 'state'>) {
    this.#deps = deps
    this.#channel = channel
  }

  diskCopied(fraction: number): void {
    this.#report(fraction * DISK_PERCENT)
  }

  /** Follows the memory until the standby is in sync or gone, and then reports the end. */
  async followMemory(primary: Pick<RamPrimary, 'standbys'>): Promise<void> {
    const { clock, signal } = this.#deps
    const start = this.#percent ?? 0
    for (let most = 1; !signal.aborted && this.#channel.state !== 'closed';) {
      const standby = primary.standbys().find(({ id }) => id === this.#channel.remote)
      if (standby === undefined || standby.phase === 'in-sync') break
      most = Math.max(most, standby.missingPages)
      // Until the standby has described its memory, no page is known to be missing.
      if (most > 1) this.#report(start + (99 - start) * (1 - standby.missingPages / most))
      await pause(POLL_INTERVAL_MS, signal, clock)
    }
    this.end()
  }

  end(): void {
    if (this.#percent !== undefined) this.#deps.emit('copy', { id: this.#channel.remote })
  }

  #report(exact: number): void {
    const percent = Math.floor(exact)
    if (percent <= (this.#percent ?? -1)) return
    this.#percent = percent
    this.#deps.emit('copy', { id: this.#channel.remote, percent })
  }
}
