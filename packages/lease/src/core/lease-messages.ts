/** The messages between lease holders and the grantor. `src/wire.ts` encodes them. */
import type { FencingEpoch, LeaseView, MonotonicMs, NodeId } from '@mycelium/interface'

/** The limits of the contract (`LeaseInit.ttlMs`, `LeaseView.record`). */
export const LEASE_TTL_MS_MIN = 100
export const LEASE_TTL_MS_MAX = 60_000
export const LEASE_RECORD_BYTES_MAX = 4096
/** The maximum length of a lease name in UTF-8, far more than a name like `vm/<vm>` needs. */
export const LEASE_NAME_BYTES_MAX = 256
/** The maximum length of a node id in UTF-8. A libp2p peer id has 52 bytes. */
export const LEASE_NODE_BYTES_MAX = 128
/** The size of a lease token: as long as a key, so that it cannot be guessed. */
export const LEASE_TOKEN_BYTES = 32
/** The share of a TTL by which two clocks may diverge, if each drifts by less than 0.5 %. */
export const LEASE_DRIFT_MAX = 0.01

/**
 * Identifies a grant. The token proves that a request comes from its holder or the holder's guard.
 */
export interface LeaseClaim {
  readonly name: string
  readonly epoch: FencingEpoch
  readonly holder: NodeId
  readonly token: Uint8Array
}

export interface AcquireRequest {
  readonly op: 'acquire'
  readonly name: string
  readonly holder: NodeId
  /**
   * A random secret that the client picks for this acquisition. It lets a retry find its own grant,
   * and authenticates later requests.
   */
  readonly token: Uint8Array
  readonly ttlMs: number
  readonly record: Uint8Array
  readonly wait: boolean
  readonly expectVersion?: bigint
}

export interface RenewRequest extends LeaseClaim {
  readonly op: 'renew'
}

export interface UpdateRequest extends LeaseClaim {
  readonly op: 'update'
  /** Counts this grant's updates from 1, so that a late duplicate of an older one is refused. */
  readonly sequence: number
  readonly record: Uint8Array
}

export interface TransferRequest extends LeaseClaim {
  readonly op: 'transfer'
  readonly to: NodeId
}

export interface ReleaseRequest extends LeaseClaim {
  readonly op: 'release'
}

/** The requests that a holder makes about a lease that it holds. */
export type ClaimRequest = RenewRequest | UpdateRequest | TransferRequest | ReleaseRequest

export type LeaseRequest =
  | AcquireRequest
  | ClaimRequest
  | { readonly op: 'read'; readonly name: string }
  | { readonly op: 'watch'; readonly name: string }

/**
 * Why a request was refused.
 * - `held`: someone else holds the lease.
 * - `changed`: the lease changed since the expected version.
 * - `lost`: the claim is not the current one.
 * - `full`: a limit of the grantor is reached.
 * - `unavailable`: the change could not be made durable, and has no effect.
 * - `doubt`: the write failed, but the change may have taken effect.
 */
export type LeaseRefusal = 'held' | 'changed' | 'lost' | 'full' | 'unavailable' | 'doubt'

export type LeaseReply =
  | { readonly kind: 'granted'; readonly epoch: FencingEpoch }
  | { readonly kind: 'renewed' }
  | { readonly kind: 'updated' }
  | { readonly kind: 'transferred'; readonly epoch: FencingEpoch }
  | { readonly kind: 'released' }
  | { readonly kind: 'view'; readonly view: LeaseView }
  | { readonly kind: 'refused'; readonly why: LeaseRefusal }

/**
 * Returns the time until which a holder may act on a grant or renewal.
 *
 * @param sentAt - the holder's clock, read before the request was sent
 * @param stopBudgetMs - the time that the holder needs to stop what the lease protects
 */
export function validUntil(sentAt: MonotonicMs, ttlMs: number, stopBudgetMs: number): MonotonicMs {
  return sentAt + ttlMs * (1 - LEASE_DRIFT_MAX) - stopBudgetMs
}
