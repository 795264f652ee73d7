import { codeOf, NotReadyError } from '@mycelium/component'
import { decodeVmRecord, encodeVmRecord } from '@mycelium/endophyte'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { PrimaryState } from '@mycelium/spores/component'
import { type VmView, vmViewOf } from './vm-view.ts'

/** The interval between reads of a lease. */
const POLL_INTERVAL_MS = 250
/** How long `writeOff` waits for the active host to end the VM, or for its lease to expire. */
const WRITE_OFF_MS = 70_000
/** The default timeout of `until`, enough to copy a large guest over a slow link. */
const FILL_MS_MAX = 9 * 60_000
const WRITE_OFF_TTL_MS = 1_000

type VmLeasesDeps = Pick<PrimaryState, 'primary'> & { readonly clock: Clock }

/** Lets a daemon read the leases of VMs and wait for them to change. */
export class VmLeases {
  readonly #deps: VmLeasesDeps
  readonly #stopped: AbortSignal

  constructor(deps: VmLeasesDeps, stopped: AbortSignal) {
    this.#deps = deps
    this.#stopped = stopped
  }

  /** Reads a VM's lease, and rejects if that fails. */
  async view(name: string): Promise<VmView> {
    return vmViewOf(await this.#deps.primary.leases.read(name, { signal: this.#stopped }))
  }

  /** Waits until a VM's lease satisfies `isSo`. Rejects with `ERR_NODE_NOT_READY` on timeout. */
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
    // This polls, because the expiry of a lease causes no watch event.
    while (!signal.aborted) {
      try {
        const now = vmViewOf(await primary.leases.read(name, { signal }))
        if (isSo(now)) return now
      } catch (error) {
        // The leader may have failed together with the VM's host.
        if (!signal.aborted && codeOf(error) !== 'ERR_LEASE_UNAVAILABLE') throw error
      }
      await pause(POLL_INTERVAL_MS, signal, clock)
    }
    if (!late.aborted) throw signal.reason
    throw new NotReadyError(`timed out waiting for ${name}`, { fix: `mycelium vm show ${name}` })
  }

  /**
   * Records that a VM which no node runs has ended, so that its standbys' state is discarded. It
   * settles at once if the guest has exited by itself or its host ends it.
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
