import type { Clock } from '@mycelium/interface'
import { TRANSIENT_REFUSALS } from './standby.ts'
import type { TakenOver } from './standby.ts'
import { RECONNECT_MS } from './constants.ts'
import { decodeVmRecord } from './core/vm-record.ts'
import type { HeldLeases, VmConfig } from './host-types.ts'
import { sleep } from './sleep.ts'

/**
 * Waits, after a handover, until the guest runs elsewhere or must resume here. The target may fail
 * before it resumes the guest, and this host may then take over like any in-sync standby.
 *
 * @returns the lease, if the guest must resume here
 */
export async function regain(
  { leases, clock }: { readonly leases: HeldLeases; readonly clock: Clock },
  { vm, self, ttlMs }: VmConfig,
  signal: AbortSignal,
): Promise<TakenOver | undefined> {
  while (!signal.aborted) {
    try {
      const { record, version } = await leases.read(vm, { signal })
      if (decodeVmRecord(record).departure?.node !== self) return undefined
      const init = { ttlMs, record, expectVersion: version, wait: true }
      return { lease: await leases.acquire(vm, init, { signal }), record }
    } catch (error) {
      const { code } = error as { code?: string }
      if (signal.aborted || code === 'ERR_LEASE_CHANGED') continue
      if (!TRANSIENT_REFUSALS.has(code)) throw error
      await sleep(clock, RECONNECT_MS, signal)
    }
  }
  return undefined
}
