/**
 * The lease state machines and their encoding, without I/O or Node APIs. Use them to build another
 * grantor or holder, such as a replicated one.
 *
 * @packageDocumentation
 */
export { DurableGate, type OutwardEffect } from './core/durable-gate.ts'
export {
  type LeaseChange,
  LeaseHolder,
  type LeaseHolderConfig,
  type LeaseHolderEffect,
  type LeaseHolderInput,
  type LeaseLossCause,
  RENEWALS_IN_FLIGHT_MAX,
} from './core/lease-holder.ts'
export {
  type AcquireRequest,
  type ClaimRequest,
  LEASE_DRIFT_MAX,
  LEASE_NAME_BYTES_MAX,
  LEASE_NODE_BYTES_MAX,
  LEASE_RECORD_BYTES_MAX,
  LEASE_TOKEN_BYTES,
  LEASE_TTL_MS_MAX,
  LEASE_TTL_MS_MIN,
  type LeaseClaim,
  type LeaseRefusal,
  type LeaseReply,
  type LeaseRequest,
  type ReleaseRequest,
  type RenewRequest,
  type TransferRequest,
  type UpdateRequest,
  validUntil,
} from './core/lease-messages.ts'
export { forgettableNames, LEASE_NAMES_MAX } from './core/eviction.ts'
export { type LeaseTerms, termsOf, tokenWith } from './core/lease-terms.ts'
export { checkOwnLeaseName, libraryPrefixOf } from './core/library-leases.ts'
export type { LeaseEntry } from './core/lease-entry.ts'
export {
  LEASE_WAITERS_MAX,
  LEASE_WATCHERS_MAX,
  LeaseTable,
  type LeaseTableInput,
  type LeaseTableOptions,
} from './core/lease-table.ts'
export type { LeaseTableEffect } from './core/table-effects.ts'
export type { RequestKey } from './core/table-lease.ts'
export {
  decodeLeaseClientFrame,
  decodeLeaseEntry,
  decodeLeaseServerFrame,
  encodeLeaseClientFrame,
  encodeLeaseEntry,
  encodeLeaseServerFrame,
  LEASE_ENTRY_BYTES_MAX,
  LEASE_FRAME_BYTES_MAX,
  type LeaseClientFrame,
  type LeaseServerFrame,
} from './wire.ts'
