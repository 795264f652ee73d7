/**
 * What the disk of a VM on one host is, as it stands beside it, and whether the guest may be booted
 * from it after all who held its memory have died.
 */
import type { FencingEpoch, NodeId } from '@mycelium/interface'
import { DiskError } from '../errors.ts'
import type { VmRecord } from './vm-record.ts'

export type DiskState =
  /** Nothing yet, or it is being filled: of no moment. */
  | { readonly kind: 'incomplete' }
  /** With its journal the disk of one epoch of this lease: of this one, or a later one that the
   * journal names. */
  | { readonly kind: 'replica'; readonly fencing: FencingEpoch; readonly epoch: number }
  /** The guest writes, or wrote, to it here, under this lease: as after a power failure. */
  | { readonly kind: 'used'; readonly fencing: FencingEpoch }

export function encodeDiskState(state: DiskState): Uint8Array {
  const fencing = state.kind === 'incomplete' ? {} : { fencing: `${state.fencing}` }
  return new TextEncoder().encode(JSON.stringify({ version: 1, ...state, ...fencing }))
}

/**
 * @param path - where they are from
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
        if (kind === 'replica' && typeof epoch === 'number') {
          return { kind, fencing: BigInt(fencing), epoch }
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

/** Whether everything that was seen of the guest, and all that it flushed, is on this disk. */
export function holdsAll(state: DiskState, { epoch, record }: LastLease, self: NodeId): boolean {
  if (state.kind === 'incomplete') return false
  // Leases that were restored from a backup do not know of the later ones.
  if (state.kind === 'used' && state.fencing >= epoch) return true
  return record.inSync.includes(self)
}
