/** How a host asks for the lease of a VM, without I/O. The cores of all roles share these steps. */
import type { LeaseInit, LeaseView, MonotonicMs, NodeId } from '@mycelium/interface'
import type { LastLease } from '../disk/disk-state.ts'
import type { UnprotectedPolicy } from '../checkpoint/protection.ts'
import { recordOfSuccessor } from './succession.ts'
import { decodeVmRecord, encodeVmRecord, type VmRecord } from '../vm-record.ts'

/** The part of a VM's configuration that decides which lease a host asks for. */
export interface LeaseConfig {
  readonly self: NodeId
  readonly ttlMs: number
  readonly outlastsLease?: boolean | undefined
  readonly outputCommit?: 'strict' | 'best-effort' | undefined
  readonly unprotected?: UnprotectedPolicy | undefined
}

/** A view of the lease with its decoded record. The record is undefined before the first grant. */
export interface KnownLease extends Omit<LeaseView, 'name' | 'record'> {
  readonly record: VmRecord | undefined
}

/** A request for the lease of a running guest. */
export interface LeaseClaim {
  /** The lease that it replaces. The request is refused if that has changed. */
  readonly after: LastLease & Pick<LeaseView, 'holder'>
  readonly init: LeaseInit
}

/** An operation on the lease. Any of them may be answered with `lease-error`. */
export type LeaseOperation =
  /** Answer with `read`. */
  | { readonly type: 'read' }
  /** Wait for a version above `version`, unless the lease is free. Answer with `watched`. */
  | { readonly type: 'await-change'; readonly version: bigint; readonly withinMs: number }
  /** Answer with `granted`. */
  | { readonly type: 'acquire'; readonly claim: LeaseClaim }
  /** Answer with `delayed`. */
  | { readonly type: 'delay'; readonly ms: number }

/** The result of an operation. A cancelled one has none, unless it has got the lease already. */
export type LeaseResult<Lease> =
  | { readonly type: 'read'; readonly view: KnownLease }
  | { readonly type: 'watched'; readonly hasChanged: boolean }
  | { readonly type: 'granted'; readonly claim: LeaseClaim; readonly lease: Lease }
  | { readonly type: 'delayed' }
  | { readonly type: 'lease-error'; readonly error: Error & { readonly code?: string } }

/** The lease error codes that are worth a retry, each with its status message. */
export const TRANSIENT_REFUSALS: ReadonlyMap<string | undefined, string> = new Map([
  ['ERR_LEASE_UNAVAILABLE', 'the lease server does not answer'],
  ['ERR_LEASE_OUTCOME_UNKNOWN', 'the lease server does not know whether it granted the lease'],
])

/** @throws {RecordError} `ERR_ENDOPHYTE_RECORD` */
export function decodeLease({ epoch, version, holder, record }: LeaseView): KnownLease {
  const decoded = record.length > 0 ? decodeVmRecord(record) : undefined
  return { epoch, version, record: decoded, ...(holder !== undefined && { holder }) }
}

/** Returns true if this host asks for a lease that lasts. No standby guards best-effort output. */
export function isLasting({ outlastsLease, outputCommit }: LeaseConfig): boolean {
  return outlastsLease === true && outputCommit !== 'best-effort'
}

/** Returns the time at which the guard ends a guest, or undefined if time does not end it. */
export function guardDeadline(lease: {
  readonly lasts?: boolean
  readonly validUntil: MonotonicMs
}): MonotonicMs | undefined {
  return lease.lasts === true ? undefined : lease.validUntil
}

/** Returns the request for the lease of a running guest, valid only while `view` is current. */
export function claimAfter(view: KnownLease & LastLease, config: LeaseConfig): LeaseClaim {
  const lasts = isLasting(config)
  const record = encodeVmRecord(recordOfSuccessor(view, lasts))
  const init = { ttlMs: config.ttlMs, record, expectVersion: view.version, wait: true, lasts }
  return { after: view, init }
}

/** Returns the record with which a host asks for the lease to boot, and the one it starts from. */
export function bootRecords(
  config: LeaseConfig,
  hasDisk: boolean,
): { readonly requested: VmRecord; readonly initial: VmRecord } {
  const initial: VmRecord = {
    state: 'running',
    inSync: [],
    ...(config.unprotected === 'hold' && { isWaiting: true }),
    ...(isLasting(config) && { isLasting: true }),
  }
  // If this host fails before its disk is marked as used, it may still boot from that disk.
  return { requested: { ...initial, inSync: hasDisk ? [config.self] : [] }, initial }
}
