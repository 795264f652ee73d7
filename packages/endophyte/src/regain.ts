import type { Clock, FencingEpoch } from '@mycelium/interface'
import { RECONNECT_MS } from './constants.ts'
import { mayReturn } from './core/succession.ts'
import { decodeVmRecord } from './core/vm-record.ts'
import type { HeldLeases, VmConfig } from './host-types.ts'
import { requestAfter, TRANSIENT_REFUSALS } from './lease-request.ts'
import { sleep } from './sleep.ts'
import type { TakenOver } from './standby.ts'

/**
 * Waits, after a handover or the loss of the lease, until the guest runs elsewhere or must resume
 * here. The successor may fail before it resumes the guest, and this host then returns.
 *
 * @param epochs - the leases under which this copy of the guest has run here
 * @returns the lease, if the guest must resume here
 */
export async function regain(
  { leases, clock }: { readonly leases: HeldLeases; readonly clock: Clock },
  config: VmConfig,
  { epochs, signal }: { readonly epochs: readonly FencingEpoch[]; readonly signal: AbortSignal },
): Promise<TakenOver | undefined> {
  const { vm, self } = config
  while (!signal.aborted) {
    try {
      const view = await leases.read(vm, { signal })
      const record = decodeVmRecord(view.record)
      if (!mayReturn({ epoch: view.epoch, record }, { self, epochs })) return undefined
      const init = requestAfter(view, record, config)
      return { lease: await leases.acquire(vm, init, { signal }), record: init.record }
    } catch (error) {
      const { code } = error as { code?: string }
      if (signal.aborted || code === 'ERR_LEASE_CHANGED') continue
      if (!TRANSIENT_REFUSALS.has(code)) throw error
      await sleep(clock, RECONNECT_MS, signal)
    }
  }
  return undefined
}
