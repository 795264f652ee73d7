import { addAbortListener } from 'node:events'
import { codeOf } from '@mycelium/component'
import type { FencingLease, FencingLeases, LeaseInit, NodeId } from '@mycelium/interface'
import { statusCodec, type VirtualIpStatus } from './gateway-state.ts'
import type { MachineWatches } from './machine-watches.ts'

export interface LeaseContestDeps {
  readonly self: NodeId
  readonly leases: Pick<FencingLeases, 'acquire' | 'read'>
  readonly machines: Pick<MachineWatches, 'watch'>
  ttlMs(): number
}

/** What a gateway asks for. With `wait: false` it neither waits for a holder nor deposes one. */
export type Bid = Pick<LeaseInit, 'record' | 'wait'>

export interface Won {
  readonly lease: FencingLease
  /** The virtual IP that the previous holder has defended until now, if any. */
  readonly heldAddress: string | undefined
}

/**
 * Acquires the lease of one virtual IP, and seizes it when the holder's machine is down.
 *
 * The request that waits names the version that was read, so the grantor refuses it as soon as the
 * lease changes. The known version is therefore current, and a seizure needs no read.
 */
export class LeaseContest {
  readonly #deps: LeaseContestDeps
  readonly #name: string
  #holder: NodeId | undefined
  #watch: Disposable | undefined
  #isHolderGone = false
  /** Withdraws the pending request. */
  #request = new AbortController()
  /** False while the record may be left over from an earlier publication of the address. */
  #hasSeenHolder = false

  constructor(deps: LeaseContestDeps, name: string) {
    this.#deps = deps
    this.#name = name
  }

  /**
   * Resolves with a lease that lasts. Rejects like `leases.acquire`, but not because of a change.
   * @param bidFor - is called with each new record
   */
  async win(
    bidFor: (status: VirtualIpStatus | undefined) => Bid | Promise<Bid>,
    signal: AbortSignal,
  ): Promise<Won> {
    try {
      for (;;) {
        const { holder, record, version } = await this.#deps.leases.read(this.#name, { signal })
        this.#hasSeenHolder ||= holder !== undefined
        const status = statusCodec.decode(record, this.#name)
        // A holder that relays ports is often on Wi-Fi, and a false alarm would cut its clients.
        const isRelay = status?.whyPorts !== undefined && holder !== this.#deps.self
        this.#follow(isRelay ? undefined : holder)
        const bid = await bidFor(status)
        const init = { ...bid, ttlMs: this.#deps.ttlMs(), expectVersion: version, lasts: true }
        const lease = await this.#acquire(init, signal)
        if (lease === undefined) continue
        const wasHeld = this.#hasSeenHolder && status?.whyPorts === undefined
        this.#hasSeenHolder = true
        return { lease, heldAddress: wasHeld ? status?.address : undefined }
      }
    } finally {
      this.#follow(undefined)
    }
  }

  /** @returns undefined if the lease has changed */
  async #acquire(init: LeaseInit, stopped: AbortSignal): Promise<FencingLease | undefined> {
    const { leases } = this.#deps
    for (;;) {
      const request = (this.#request = new AbortController())
      const seize = this.#isHolderGone && init.wait !== false
      stopped.throwIfAborted()
      using _ = addAbortListener(stopped, () => request.abort())
      try {
        return await leases.acquire(this.#name, { ...init, seize }, { signal: request.signal })
      } catch (error) {
        if (codeOf(error) === 'ERR_LEASE_CHANGED') return undefined
        if (!request.signal.aborted) throw error
      }
    }
  }

  #follow(holder: NodeId | undefined): void {
    if (holder === this.#holder) return
    this.#holder = holder
    this.#watch?.[Symbol.dispose]()
    this.#watch = undefined
    // A lease of this node was left by its previous process, or by a release that failed.
    this.#isHolderGone = holder === this.#deps.self
    if (holder === undefined || this.#isHolderGone) return
    this.#watch = this.#deps.machines.watch(holder, (isDown) => {
      this.#isHolderGone = isDown
      this.#request.abort()
    })
  }
}
