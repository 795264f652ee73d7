/** Lets one project of the network be updated at a time. */
import { acquireLock } from '@mycelium/component'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import type { ProjectRecord } from '../store.ts'

/** The lease under which one node of the network begins updates, or checks for them. */
export const TURN_LEASE = 'projects/updates'
/** A guarded change that is older waits for something, and no longer holds up other projects. */
const TURN_MS_MAX = 2 * 3_600_000

export function isTurnTaken(all: readonly ProjectRecord[], now: number): boolean {
  return all.some(({ guarded }) => guarded && Math.abs(now - guarded.begunAt) < TURN_MS_MAX)
}

/** Runs `begin` unless a project is being updated. Rejects with `ERR_LEASE_HELD` if one may be. */
export async function withTurn(
  context: Context,
  call: Call,
  begin: (call: Call) => Promise<void>,
): Promise<void> {
  await using lock = await acquireLock(context, TURN_LEASE, { wait: false, signal: call.signal })
  if (isTurnTaken(await context.records.list(call), context.clock.unixMs())) return
  await begin({ ...call, signal: lock.signal })
}
