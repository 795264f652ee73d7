import type { FencingEpoch, LeaseView, NodeId } from '@mycelium/interface'

/** The durable part of a lease. */
export interface LeaseEntry {
  readonly name: string
  readonly epoch: FencingEpoch
  readonly version: bigint
  /** Absent: free. */
  readonly holder?: NodeId
  readonly ttlMs: number
  readonly record: Uint8Array
  /** Of the current grant, or of the last one when free. Empty: handed over and not claimed yet. */
  readonly token: Uint8Array
  /** Number of the last update of this grant. */
  readonly sequence: number
  /** Who handed over to `holder`: recognises a repeated `transfer`. */
  readonly prior?: { readonly epoch: FencingEpoch; readonly token: Uint8Array }
}

export const NO_BYTES: Uint8Array = new Uint8Array(0)

/** @param version - below that of every entry that is written from now on */
export function unknownEntry(name: string, version: bigint): LeaseEntry {
  return {
    name,
    epoch: 0n,
    version,
    ttlMs: 0,
    record: NO_BYTES,
    token: NO_BYTES,
    sequence: 0,
  }
}

export function viewOf(entry: LeaseEntry): LeaseView {
  const { name, epoch, holder, record, version } = entry
  return { name, epoch, record, version, ...(holder === undefined ? {} : { holder }) }
}
