/** Lets the components take over what this node had under its former id. */
import { withRemedy } from '@mycelium/component'
import { isRevoked } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { unlessAborted, within } from '@mycelium/interface/system'
import type { Context } from './context.ts'

/** The time limit of one attempt, so that a component that hangs is reported. */
const ATTEMPT_MS = 20_000

/** Returns what the revocation of the former id has to wait for, if anything. */
export async function inheritFrom(
  { membership, workload }: Context,
  former: NodeId,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (membership.node === former) return undefined
  const waits = await within(ATTEMPT_MS, signal, async (until) =>
    unlessAborted(Promise.resolve(workload?.inherit?.(former, { signal: until })), until),
  ).catch((error: unknown) => [`another attempt, because ${withRemedy(error)}`])
  signal.throwIfAborted()
  // A user who cannot wait revokes the former id by hand.
  return isRevoked(membership, former) ? undefined : waits?.[0]
}
