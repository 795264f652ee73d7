/** Lets one project of each namespace be updated at a time. */
import { acquireLock } from '@mycelium/component'
import { type Payer, SHARE_LIMITS, shortageOf } from '../../core/fair-share.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import type { ProjectRecord } from '../store.ts'

/** A guarded change that is older waits for something, and no longer holds up other projects. */
const TURN_MS_MAX = 2 * 3_600_000

/**
 * Returns the lease under which one node of the network begins a payer's updates. The owner has one
 * of their own, which also covers the daily checks, so that no namespace's download holds it.
 */
export function turnLeaseOf(payer: Payer): string {
  return payer === undefined ? 'projects/updates' : 'projects/namespace-updates'
}

/** True if a project of this namespace has to wait. Those of `default` are the owner's. */
export function isTurnTaken(all: readonly ProjectRecord[], payer: Payer, now: number): boolean {
  const charges = all
    .filter(({ guarded }) => guarded && Math.abs(now - guarded.begunAt) < TURN_MS_MAX)
    .map(({ namespace }) => ({ payer: namespace }))
  const hasTurn = charges.some((one) => one.payer === payer)
  return hasTurn || shortageOf(SHARE_LIMITS.turns, charges, payer) !== undefined
}

/** Runs `begin` unless the project has to wait. Rejects with `ERR_LEASE_HELD` if it may have to. */
export async function withTurn(
  context: Context,
  { namespace }: ProjectRecord,
  call: Call,
  begin: (call: Call) => Promise<void>,
): Promise<void> {
  const lease = turnLeaseOf(namespace)
  await using lock = await acquireLock(context, lease, { wait: false, signal: call.signal })
  if (isTurnTaken(await context.records.list(call), namespace, context.clock.unixMs())) return
  await begin({ ...call, signal: lock.signal })
}
