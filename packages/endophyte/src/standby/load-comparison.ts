import { countChangedPages, findClockCandidates } from '../core/standby/loaded-memory.ts'
import type { Machine } from '../machine/machine.ts'

/**
 * Call this before loading `state`. The returned function counts the pages that loading changed.
 * @param hashes - the page hashes of the checkpoint
 */
export function prepareComparison(
  { region, accelerator }: Machine,
  hashes: Uint8Array,
  state: Uint8Array,
): () => Promise<number> {
  const checkpoint = { memory: region.buffer, hashes }
  const clocks = accelerator === 'kvm' ? findClockCandidates(state, checkpoint) : []
  return async () => countChangedPages(checkpoint, await region.hashPages(), clocks)
}
