import type { Clock, FencingEpoch } from '@mycelium/interface'
import { createPrimary, type PrimaryBase, type RamPrimary } from '@mycelium/ram'
import type { VmConfig } from '../host-types.ts'
import type { Machine } from '../machine/machine.ts'

export interface PrimaryStart {
  readonly fencing: FencingEpoch
  /** The checkpoint in the machine's memory. Its device state must not be loaded yet. */
  readonly base?: PrimaryBase
  readonly signal: AbortSignal
}

/** Starts tracking a machine's memory, and returns the sending side of its replication. */
export async function startPrimary(
  { machine: { region, writer }, clock }: { readonly machine: Machine; readonly clock: Clock },
  { vm, tier, compression }: VmConfig,
  { signal, ...start }: PrimaryStart,
): Promise<RamPrimary> {
  const init = {
    ...start,
    name: `vm/${vm}`,
    mayBlock: true,
    ...(writer && { writer }),
    ...(tier && { tier }),
    ...(compression && { compression }),
  }
  const primary = createPrimary({ region, clock }, init)
  await primary.start({ signal })
  if (!signal.aborted) return primary
  await primary.stop()
  throw signal.reason
}
