import { codeOf, NotReadyError } from '@mycelium/component'
import { decodeVmRecord, encodeVmRecord } from '@mycelium/endophyte'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { PrimaryState } from '@mycelium/spores/component'
import { type VmView, vmViewOf } from './vm-view.ts'

/** Between two reads of a lease. */
const POLL_INTERVAL_MS = 250
/** The host of a VM that is to end has so long to end it; then its lease must run out. */
const WRITE_OFF_MS = 70_000
/** A new copy of a large guest over a slow link. */
const FILL_MS_MAX = 9 * 60_000
const WRITE_OFF_TTL_MS = 1_000

type VmLeasesDeps = Pick<PrimaryState, 'primary'> & { readonly clock: Clock }

/** The leases of VMs, as a daemon reads them and waits for them. */
export class VmLeases {
  readonly #deps: VmLeasesDeps
  readonly #stopped: AbortSignal

  constructor(deps: VmLeasesDeps, stopped: AbortSignal) {
    this.#deps = deps
    this.#stopped = stopped
  }

  /** What the lease says of a VM; rejects as a read of it. */
  async view(name: string): Promise<VmView> {
    return vmViewOf(await this.#deps.primary.leases.read(name, { signal: this.#stopped }))
  }

  /** Waits until the lease of a VM says so; rejects `ERR_NODE_NOT_READY` after too long. */
  async until(
    name: string,
    isSo: (view: VmView) => boolean,
    { withinMs = FILL_MS_MAX, ...options }: AbortOptions & { readonly withinMs?: number } = {},
  ): Promise<VmView> {
    const late = AbortSignal.timeout(withinMs)
    const signal = AbortSignal.any([
      this.#stopped,
      late,
      ...(options.signal ? [options.signal] : []),
    ])
    const { clock, primary } = this.#deps
    // Not watched: that a lease has run out is no change that anybody is told of.
    while (!signal.aborted) {
      try {
        const now = vmViewOf(await primary.leases.read(name, { signal }))
        if (isSo(now)) return now
      } catch (error) {
        // Whoever led the network may have died with the host of the VM.
        if (!signal.aborted && codeOf(error) !== 'ERR_LEASE_UNAVAILABLE') throw error
      }
      await pause(POLL_INTERVAL_MS, signal, clock)
    }
    if (!late.aborted) throw signal.reason
    throw new NotReadyError(`${name} does not get there`, { fix: `mycelium vm show ${name}` })
  }

  /**
   * Writes down that a VM has ended which nobody runs any more: what its hosts held is given up.
   * Settles at once if its guest has ended by itself, or is ended by its host.
   */
  async writeOff(name: string): Promise<void> {
    const signal = AbortSignal.any([this.#stopped, AbortSignal.timeout(WRITE_OFF_MS)])
    const { leases } = this.#deps.primary
    for await (const view of leases.watch(name, { signal })) {
      if (view.record.length === 0 || decodeVmRecord(view.record).state === 'stopped') return
      const record = encodeVmRecord({ state: 'stopped', inSync: [] })
      try {
        const init = { ttlMs: WRITE_OFF_TTL_MS, record, expectVersion: view.version }
        const lease = await leases.acquire(name, init, { signal })
        return await lease.release({ signal })
      } catch (error) {
        if ((error as { code?: string }).code !== 'ERR_LEASE_CHANGED') throw error
      }
    }
    throw new NotReadyError('the node stops')
  }
}
