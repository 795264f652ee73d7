/**
 * The state of one host's copy of a VM's disk, which is stored beside it. It decides whether the
 * guest may boot from that copy after all hosts with its memory have failed.
 */
import type { FencingEpoch, NodeId } from '@mycelium/interface'
import { type DiskEnd, generationOfEpoch } from '@mycelium/storage/core'
import { DiskError } from '../../errors.ts'
import { ALL_EPOCHS } from './resync.ts'
import type { VmRecord } from '../vm-record.ts'

/** What one host's copy of a VM's disk contains. */
export type DiskState =
  /** The disk is empty or being resynced, and so inconsistent. */
  | { readonly kind: 'incomplete' }
  /**
   * The disk and its journal hold a checkpoint of this lease: `epoch`, or a later one that the
   * journal names. With `isMarked`, the journal may have marks, which older versions would misread.
   */
  | {
      readonly kind: 'replica'
      readonly fencing: FencingEpoch
      readonly epoch: number
      readonly isMarked?: boolean
    }
  /** The guest writes or wrote to the disk here under this lease. It is crash-consistent. */
  | { readonly kind: 'used'; readonly fencing: FencingEpoch }

/** The stored kind of a replica with `isMarked`. Older versions refuse it. */
const MARKED_REPLICA = 'marked-replica'

export function encodeDiskState(state: DiskState): Uint8Array {
  const fencing = state.kind === 'incomplete' ? {} : { fencing: `${state.fencing}` }
  const kind = state.kind === 'replica' && state.isMarked === true ? MARKED_REPLICA : state.kind
  const text = JSON.stringify({ version: 1, ...state, ...fencing, kind, isMarked: undefined })
  return new TextEncoder().encode(text)
}

/**
 * @param path - the source file, for error messages
 * @throws {DiskError} `ERR_ENDOPHYTE_DISK`
 */
export function decodeDiskState(bytes: Uint8Array, path: string): DiskState {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    const { version, kind, fencing, epoch } = JSON.parse(text) as Record<string, unknown>
    if (version === 1) {
      if (kind === 'incomplete') return { kind }
      if (typeof fencing === 'string') {
        if (kind === 'used') return { kind, fencing: BigInt(fencing) }
        const isMarked = kind === MARKED_REPLICA
        if ((kind === 'replica' || isMarked) && typeof epoch === 'number') {
          return { kind: 'replica', fencing: BigInt(fencing), epoch, ...(isMarked && { isMarked }) }
        }
      }
    }
  } catch (cause) {
    throw new DiskError(`${path} is damaged`, { cause })
  }
  throw new DiskError(`${path} is of another version`)
}

/** The last lease on a VM, and its record. */
export interface LastLease {
  readonly epoch: FencingEpoch
  readonly record: VmRecord
}

/**
 * Returns true if this disk has every write that the guest flushed before the last output that was
 * released. After a recorded shutdown with a final checkpoint, it has all writes.
 */
export function holdsAll(state: DiskState, { epoch, record }: LastLease, self: NodeId): boolean {
  if (state.kind === 'incomplete') return false
  // A lease store that was restored from a backup does not know the later leases.
  if (state.kind === 'used' && state.fencing >= epoch) return true
  return record.inSync.includes(self)
}

/**
 * Returns true if a copy may have writes that the guest's disk lacks only because the lease store
 * was restored, and has forgotten who had them (ADR 169).
 *
 * @param state - for a replica, with its last checkpoint
 * @param ends - the leases that the guest's disk descends from, oldest first, and then its own
 */
export function mayBeAhead(state: DiskState, ends: readonly DiskEnd[]): boolean {
  const current = ends.at(-1)?.fencing
  if (state.kind === 'incomplete' || state.fencing === 0n || current === undefined) return false
  if (state.fencing > current) return true
  const generation = generationOfEpoch(state.fencing)
  // A later lease of the same generation was granted by a store that knew of this copy.
  const last = state.kind === 'replica' ? state.epoch : ALL_EPOCHS
  return !ends.some(
    ({ fencing, epoch }) =>
      generationOfEpoch(fencing) === generation &&
      (fencing > state.fencing || (fencing === state.fencing && epoch >= last)),
  )
}
