/** Decides which host boots a guest whose memory is not replicated. */
import type { FencingEpoch, LeaseView, NodeId } from '@mycelium/interface'
import { decodeVmRecord } from '../vm-record.ts'

/** What a host needs to know to decide whether it boots the guest. */
export interface BootOrder {
  readonly self: NodeId
  /** The fencing epoch when the VM's start was last requested. Shutdowns up to it are ignored. */
  readonly after: FencingEpoch
  /** True if this host should be the first to run the guest. */
  readonly isFirst: boolean
  /**
   * True if the previous host has data that the others lack. It then goes first when all start, and
   * has 10 s to renew or acquire a lease that has expired.
   */
  readonly prefersRunner?: boolean
}

/**
 * - `called`: it is this host's turn
 * - `later`: it is the turn of another host, which gets a head start
 * - `any`: the guest runs or its host has failed, and whoever gets the lease next boots it
 * - `never`: the guest has shut down
 */
export type BootTurn = 'called' | 'later' | 'any' | 'never'

/**
 * Decides from the lease whose turn it is.
 * @throws {RecordError}
 */
export function bootTurn(view: Pick<LeaseView, 'epoch' | 'record'>, order: BootOrder): BootTurn {
  if (view.epoch <= order.after || view.record.length === 0) {
    return order.isFirst ? 'called' : 'later'
  }
  const { state, successor, runner } = decodeVmRecord(view.record)
  if (state === 'stopped') return 'never'
  if (successor === undefined) return order.prefersRunner && runner !== order.self ? 'later' : 'any'
  return successor === order.self ? 'called' : 'later'
}
