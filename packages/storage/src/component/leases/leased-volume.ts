import type { FencingLease, Logger } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { giveUp } from '../../leases/volume-leases.ts'

export interface LeasedVolumeInit<Opened> {
  /**
   * The time allowed for a clean close. Then the lease is released anyway, which the volume
   * tolerates like a crash.
   */
  readonly closeMs: number
  readonly logger: Logger
  readonly acquire: (signal: AbortSignal) => Promise<FencingLease>
  readonly open: (lease: FencingLease, signal: AbortSignal) => Promise<Opened>
}

/** A volume's lease together with what is opened under it. It can be ended at any stage. */
export class LeasedVolume<Opened extends AsyncDisposable> {
  readonly #end = new AbortController()
  /** Aborts when closing begins. */
  readonly signal: AbortSignal = this.#end.signal
  readonly opened: Promise<Opened>
  /** Resolves when the lease is released. */
  readonly ended: Promise<void>
  lease: FencingLease | undefined
  isOpen = false

  constructor(init: LeasedVolumeInit<Opened>) {
    this.ended = new Promise((resolve) => {
      this.signal.addEventListener('abort', () => resolve(this.#close(init)))
    })
    this.opened = init.acquire(this.signal).then((lease) => {
      this.lease = lease
      lease.lost.addEventListener('abort', () => {
        if (this.signal.aborted) return
        const fields = { lease: lease.name, why: String(lease.lost.reason) }
        init.logger.log('warn', 'a volume has lost its lease, and is closed', fields)
        this.#end.abort(lease.lost.reason)
      })
      return init.open(lease, this.signal)
    })
    this.opened.then(
      () => (this.isOpen = true),
      (error: unknown) => this.#end.abort(error),
    )
  }

  async end(reason: unknown = new Error('the volume was closed')): Promise<void> {
    this.#end.abort(reason)
    await this.ended
  }

  async #close({ closeMs, logger }: LeasedVolumeInit<Opened>): Promise<void> {
    const opened = await this.opened.catch(() => undefined)
    const closed = new AbortController()
    void Promise.resolve(opened?.[Symbol.asyncDispose]())
      .catch((error: unknown) =>
        logger.log('warn', 'a volume did not close', { error: String(error) }),
      )
      .finally(() => closed.abort())
    await pause(closeMs, closed.signal)
    if (this.lease) await giveUp(this.lease)
  }
}
