/**
 * Fencing leases: at most one holder acts at a time, under epochs that never repeat. Includes a
 * client for a unix socket or any other link, and a server that stores its grants in one file.
 *
 * @packageDocumentation
 */
export type { HeldLease, HeldLeaseEvents } from './held-lease.ts'
export {
  createLeaseClient,
  createLeaseClientOver,
  type LeaseClient,
  type LeaseClientDeps,
  type LeaseClientInit,
  type LeaseClientOverDeps,
  type LeaseClientOverInit,
} from './lease-client.ts'
export type { LeaseLink, LeaseLinkFactory, LeaseLinkHandlers } from './lease-link.ts'
export {
  createLeaseServer,
  type LeaseServer,
  type LeaseServerDeps,
  type LeaseServerInit,
} from './lease-server.ts'
export {
  LeaseChangedError,
  LeaseClosedError,
  LeaseFolderLockedError,
  LeaseFrameError,
  LeaseFullError,
  LeaseHeldError,
  LeaseLogCorruptError,
  LeaseLogWriteError,
  LeaseLostError,
  LeaseOutcomeUnknownError,
  LeaseUnavailableError,
} from './errors.ts'
export type { LeaseClientFrame, LeaseServerFrame } from './wire.ts'
export type {
  AcquireRequest,
  ClaimRequest,
  LeaseClaim,
  LeaseRefusal,
  LeaseReply,
  LeaseRequest,
  ReleaseRequest,
  RenewRequest,
  TransferRequest,
  UpdateRequest,
} from './core/lease-messages.ts'
