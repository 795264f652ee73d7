import type { FencingEpoch } from '@mycelium/interface'

/** Returns the generation of a lease epoch or version. A restore of the leases raises it. */
export function generationOfEpoch(epoch: FencingEpoch): bigint {
  return epoch >> 32n
}

/** Returns true if the leases were restored between a replica's promise and a later epoch. */
export function isRestoredSince(promised: FencingEpoch, epoch: FencingEpoch): boolean {
  return promised > 0n && generationOfEpoch(promised) < generationOfEpoch(epoch)
}
