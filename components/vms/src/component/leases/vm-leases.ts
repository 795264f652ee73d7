import { codeOf, NotReadyError } from '@mycelium/component'
import { encodeVmRecord, type VmRecord } from '@mycelium/endophyte'
import type { AbortOptions, Clock, LeaseView } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { PrimaryState } from '@mycelium/spores/component'
import { type VmView, vmViewOf } from './vm-view.ts'

/** The interval between reads of a lease. */
const POLL_INTERVAL_MS = 250
/** How long `writeOff` waits for the active host to end the VM, or for its lease to expire. */
const WRITE_OFF_MS = 70_000
/** The default timeout of `until`, enough to copy a large guest over a slow link. */
const FILL_MS_MAX = 9 * 60_000
/** The lease must outlast two writes to a slow disk. It is released right after them. */
const WRITE_OFF_TTL_MS = 5_000

type VmLeasesDeps = Pick<PrimaryState, 'primary'> & { readonly clock: Clock }

export interface WriteOffInit {
  /** True if the hosts have copies of a disk, of which the record says which are complete. */
  readonly hasDisk: boolean
  /** Resolves when the expiry of that lease proves that the guest is silent. Absent, it does. */
  readonly untilEnded?: ((view: LeaseView, signal: AbortSignal) => Promise<void>) | undefined
}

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

  /** Like {@link view}, but it names the last holder even if the lease has expired. */
  async lastGrant(name: string): Promise<LeaseView> {
    const { leases } = this.#deps.primary
    const { version } = await leases.read(name, { signal: this.#stopped })
    const signal = AbortSignal.any([this.#stopped, AbortSignal.timeout(WRITE_OFF_MS)])
    for await (const view of leases.watch(name, { signal })) {
      if (view.version >= version) return view
    }
    throw new NotReadyError('the node stops')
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
   * Records that a VM which no node runs has ended, so that its standbys' state is discarded and no
   * host can resume it. It settles at once if the guest has exited by itself or its host ends it.
   */
  async writeOff(name: string, { hasDisk, untilEnded }: WriteOffInit): Promise<void> {
    const signal = AbortSignal.any([this.#stopped, AbortSignal.timeout(WRITE_OFF_MS)])
    const { leases } = this.#deps.primary
    for await (const view of leases.watch(name, { signal })) {
      const ended = recordOfEnded(vmViewOf(view), hasDisk)
      if (ended === undefined) return
      await untilEnded?.(view, signal)
      try {
        const record = encodeVmRecord(ended)
        const init = { ttlMs: WRITE_OFF_TTL_MS, record, expectVersion: view.version }
        const lease = await leases.acquire(name, init, { signal })
        return await lease.release({ signal })
      } catch (error) {
        if ((error as { code?: string }).code !== 'ERR_LEASE_CHANGED') throw error
      }
    }
    throw new NotReadyError('the node stops')
  }

  /** Records, under a new lease epoch, that only these hosts have the disk of a stopped VM. */
  async nameComplete(name: string, copies: Pick<VmRecord, 'inSync' | 'mayDiffer'>): Promise<void> {
    const signal = AbortSignal.any([this.#stopped, AbortSignal.timeout(WRITE_OFF_MS)])
    const inSync = copies.inSync.toSorted()
    const record = encodeVmRecord({ ...copies, state: 'stopped', inSync })
    const init = { ttlMs: WRITE_OFF_TTL_MS, record, wait: true }
    await (await this.#deps.primary.leases.acquire(name, init, { signal })).release({ signal })
  }
}

/** Returns the record that writes a VM off, or undefined if none is needed. */
function recordOfEnded({ record, active: holder }: VmView, hasDisk: boolean): VmRecord | undefined {
  if (record === undefined || record.state === 'stopped') return undefined
  if (!hasDisk) return { state: 'stopped', inSync: [] }
  const mayResume = record.isLasting === true && (holder ?? record.formerEpoch) !== undefined
  // The holder's disk counted as complete by its lease epoch, which this write ends.
  const inSync = [...new Set([...record.inSync, ...(holder ? [holder] : [])])].sort()
  // A record without members would leave no disk that may boot.
  return mayResume && inSync.length > 0 ? { state: 'stopped', inSync, mayDiffer: true } : undefined
}
