import type { LeaseInit, LeaseView } from '@mycelium/interface'
import { recordOfSuccessor } from './core/succession.ts'
import { encodeVmRecord, type VmRecord } from './core/vm-record.ts'
import type { VmConfig } from './host-types.ts'

/** The lease error codes that are worth a retry, each with its status message. */
export const TRANSIENT_REFUSALS: ReadonlyMap<string | undefined, string> = new Map([
  ['ERR_LEASE_UNAVAILABLE', 'the lease server does not answer'],
  ['ERR_LEASE_OUTCOME_UNKNOWN', 'the lease server does not know whether it granted the lease'],
])

/** Returns true if this host asks for a lease that lasts. No standby guards best-effort output. */
export function isLasting({ outlastsLease, outputCommit }: VmConfig): boolean {
  return outlastsLease === true && outputCommit !== 'best-effort'
}

/** Returns the request for the lease of a running guest, valid only while `view` is current. */
export function requestAfter(view: LeaseView, record: VmRecord, config: VmConfig): LeaseInit {
  const lasts = isLasting(config)
  const granted = encodeVmRecord(recordOfSuccessor({ epoch: view.epoch, record }, lasts))
  return { ttlMs: config.ttlMs, record: granted, expectVersion: view.version, wait: true, lasts }
}
