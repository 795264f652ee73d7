import { acquireLock, codeOf, NotReadyError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { type Call, SHARED_STATE } from './call.ts'
import type { Context } from './context.ts'
import type { ProjectRecord } from './store.ts'

const OUTAGE = /^ERR_(?:KV|LEASE)_(?:UNAVAILABLE|OUTCOME_UNKNOWN)$/

/** The lock expired, because this node could not renew it. */
class LockLostError extends NotReadyError {}

const lockNameOf = (name: string): string => `project/${name}`

/** True while a command on any node holds the project's lock. */
export async function isBeingChanged(
  { leases }: Context,
  name: string,
  options: AbortOptions,
): Promise<boolean> {
  return (await leases.read(lockNameOf(name), signalOnly(options))).holder !== undefined
}

/**
 * Runs `work` under a network-wide lease, so that only one command changes a project at a time.
 *
 * @param ifHeld - `interrupt` waits too, but has a node yield that finishes an interrupted change,
 *   since that may hang. `fail` rejects with `ERR_LEASE_HELD`.
 */
export async function withProjectLock<Answer>(
  context: Context,
  name: string,
  call: Call,
  work: (call: Call) => Promise<Answer>,
  ifHeld: 'wait' | 'interrupt' | 'fail' = 'wait',
): Promise<Answer> {
  await using lock = await acquireLock(context, lockNameOf(name), {
    signal: call.signal,
    wait: ifHeld !== 'fail',
    onWait: () => {
      call.waitFor(`another command that changes ${name}`)
      if (ifHeld === 'interrupt') void askToYield(context, name, call).catch(() => {})
    },
  })
  call.waitFor(SHARED_STATE)
  try {
    return await work({ ...call, signal: lock.signal })
  } catch (cause) {
    if (!lock.lost.aborted) throw cause
    const fix = 'repeat the command when mycelium status says that the node is ready'
    throw new LockLostError(`this node lost the network while it changed ${name}`, { fix, cause })
  } finally {
    call.waitFor(SHARED_STATE)
  }
}

async function askToYield({ records }: Context, name: string, call: Call): Promise<void> {
  const record = await records.find(name, call)
  if (record === undefined) return
  const asked = ({ underway, guarded }: ProjectRecord) => ({
    guarded: guarded && { ...guarded, waiterCount: (guarded.waiterCount ?? 0) + 1 },
    underway: underway && { ...underway, waiterCount: (underway.waiterCount ?? 0) + 1 },
  })
  await records.change(record, asked, call)
}

/** True if the shared state or the lock has failed, which says nothing about the project. */
export function isOutage(error: unknown): boolean {
  return error instanceof LockLostError || OUTAGE.test(codeOf(error) ?? '')
}
