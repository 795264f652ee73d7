import type { LeaseView, MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { HeldLease } from '@mycelium/lease'
import { TRANSIENT_REFUSALS } from '../core/lease/lease-request.ts'
import { RECONNECT_MS } from '../constants.ts'
import { bootTurn } from '../core/booting/boot-turn.ts'
import { Patience } from '../core/lease/patience.ts'
import { decodeVmRecord, encodeVmRecord } from '../core/vm-record.ts'
import { awaitFormerHost, HEAD_START_MS } from './await-former-host.ts'
import { FormerHost } from './former-host.ts'
import type { BootingConfig, BootingHostDeps } from './types.ts'

type TurnDeps = Pick<BootingHostDeps, 'leases' | 'clock' | 'watchHost'>

/** The right to boot the VM. */
export interface Turn {
  readonly lease: HeldLease
  /** The previous host, if it ran the VM and did not hand it over. */
  readonly away?: NodeId
  /** The value for the record's field of this name. */
  readonly takenOverAt?: UnixMs
}

/** Waits for the lease of a VM whose memory is not replicated. */
export class TurnWaiter {
  readonly #deps: TurnDeps
  readonly #config: BootingConfig
  readonly #patience: Patience
  /** The hosts whose processes have been connected to this one, so that probes can reach them. */
  readonly #met = new Set<NodeId>()
  #former: FormerHost | undefined
  /** When the guest was last taken from a silent host, according to the record. */
  #takenOverAt: UnixMs | undefined
  /** Withdraws the request that waits in the grantor's queue. */
  #queued: AbortController | undefined

  constructor(deps: TurnDeps, config: BootingConfig) {
    this.#deps = deps
    this.#config = config
    this.#patience = new Patience(config.ttlMs)
  }

  meet(hosts: readonly NodeId[]): void {
    for (const host of hosts) this.#met.add(host)
  }

  /** Reports a stall of this process that ends now. */
  stalled(ms: number): void {
    this.#patience.stalled(ms, this.#deps.clock.now())
    if (this.#isPatient) this.#queued?.abort()
  }

  /** Resolves with undefined if the guest has shut down. Call it once. */
  async awaitTurn(signal: AbortSignal): Promise<Turn | undefined> {
    try {
      return await this.#await(signal)
    } finally {
      this.#former?.[Symbol.dispose]()
    }
  }

  async #await(signal: AbortSignal): Promise<Turn | undefined> {
    const { leases, clock } = this.#deps
    let notBefore: MonotonicMs | undefined
    /** The version of the lease for which the former host has had its head start. */
    let awaited: bigint | undefined
    for (;;) {
      signal.throwIfAborted()
      try {
        const view = await leases.read(this.#config.vm, { signal })
        const turn = bootTurn(view, this.#config)
        if (turn === 'never') return undefined
        notBefore = turn === 'later' ? (notBefore ?? clock.now() + HEAD_START_MS) : undefined
        this.#follow(view)
        await this.#awaitFormer(view, turn === 'later' && awaited !== view.version, signal)
        // A host that is down has forgone its head start only until it returns.
        if (!this.#former?.isDown) awaited = view.version
        if (notBefore === undefined || clock.now() >= notBefore || this.#former?.isDown) {
          const granted = await this.#acquire(view, signal)
          if (granted !== undefined) return granted
        }
      } catch (error) {
        const { code } = error as { code?: string }
        if (code === 'ERR_LEASE_CHANGED') continue
        if (!TRANSIENT_REFUSALS.has(code)) throw error
      }
      await pause(RECONNECT_MS, signal, clock)
    }
  }

  /** Watches the other host that runs the guest or ran it last, unless that has handed it over. */
  #follow(view: LeaseView): void {
    const hasRun = bootTurn(view, { ...this.#config, prefersRunner: false }) === 'any'
    const { runner, takenOverAt } = hasRun ? decodeVmRecord(view.record) : {}
    const node = runner === this.#config.self ? undefined : runner
    this.#takenOverAt = takenOverAt
    if (node === this.#former?.node && view.epoch === this.#former?.epoch) return
    this.#former?.[Symbol.dispose]()
    this.#former = node && new FormerHost(this.#deps, node, view.epoch)
    if (this.#former) this.#former.onReturn = () => this.#queued?.abort()
  }

  /** True if the former host's kernel answers, as far as this host can tell. */
  get #isFormerUp(): boolean {
    return this.#former?.isDown === false && this.#met.has(this.#former.node)
  }

  get #isPatient(): boolean {
    return this.#askAt(Infinity) > this.#deps.clock.now()
  }

  /** Returns when this host's own stalls let it ask for a lease that expires at the given time. */
  #askAt(expiredAt: MonotonicMs): MonotonicMs {
    const { clock } = this.#deps
    if (!this.#isFormerUp) return -Infinity
    const takenOverMsAgo = clock.unixMs() - (this.#takenOverAt ?? -Infinity)
    return this.#patience.askAt({ since: Math.min(expiredAt, clock.now()), takenOverMsAgo })
  }

  async #awaitFormer(view: LeaseView, hasHeadStart: boolean, signal: AbortSignal): Promise<void> {
    const former = this.#former
    if (former === undefined || !(hasHeadStart || this.#isPatient)) return
    const endOf = (expiredAt: MonotonicMs): MonotonicMs =>
      Math.max(this.#askAt(expiredAt), hasHeadStart ? expiredAt + HEAD_START_MS : -Infinity)
    await awaitFormerHost(this.#deps, { view, former, ttlMs: this.#config.ttlMs, endOf }, signal)
  }

  /** Resolves with undefined if a stall or the former host's return has withdrawn the request. */
  async #acquire(view: LeaseView, ending: AbortSignal): Promise<Turn | undefined> {
    const { leases, clock } = this.#deps
    const { vm, self, ttlMs } = this.#config
    const record = encodeVmRecord({ state: 'running', inSync: [], runner: self })
    const init = { ttlMs, record, expectVersion: view.version, renewsLate: true }
    const queued = new AbortController()
    // A request that is granted at once must not be withdrawn.
    if (view.holder !== undefined) this.#queued = queued
    try {
      const signal = AbortSignal.any([ending, queued.signal])
      const lease = await leases.acquire(vm, init, { signal })
      const takenOverAt = this.#isFormerUp ? clock.unixMs() : this.#takenOverAt
      const away = this.#former && { away: this.#former.node }
      return { lease, ...away, ...(takenOverAt !== undefined && { takenOverAt }) }
    } catch (error) {
      if (queued.signal.aborted) return undefined
      throw error
    } finally {
      this.#queued = undefined
    }
  }
}
