/** Whose turn it is to boot a guest whose memory nobody holds. */
import type { FencingEpoch, LeaseView, NodeId } from '@mycelium/interface'
import { decodeVmRecord } from './vm-record.ts'

export interface BootOrder {
  readonly self: NodeId
  /** Of the lease when the VM was last to be started: an end until then does not count. */
  readonly after: FencingEpoch
  /** This host is to be the first that runs it. */
  readonly isFirst: boolean
  /** Who ran it has something that others lack: when all hosts start, it goes first. */
  readonly prefersRunner?: boolean
}

/**
 * - `called`: it is this host's turn
 * - `later`: it is another's, who gets a head start
 * - `any`: it runs, or its host has died: whoever gets the lease next
 * - `never`: it has ended
 */
export type BootTurn = 'called' | 'later' | 'any' | 'never'

/** @throws {RecordError} */
export function bootTurn(view: Pick<LeaseView, 'epoch' | 'record'>, order: BootOrder): BootTurn {
  if (view.epoch <= order.after || view.record.length === 0) {
    return order.isFirst ? 'called' : 'later'
  }
  const { state, successor, runner } = decodeVmRecord(view.record)
  if (state === 'stopped') return 'never'
  if (successor === undefined) return order.prefersRunner && runner !== order.self ? 'later' : 'any'
  return successor === order.self ? 'called' : 'later'
}
