import { acquireLock, NotReadyError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { type Call, SHARED_STATE } from './call.ts'
import type { Context } from './context.ts'

/** The lock expired, because this node could not renew it. */
export class LockLostError extends NotReadyError {}

const lockNameOf = (name: string): string => `project/${name}`

/** True while a command on any node holds the project's lock. */
export async function isBeingChanged(
  { leases }: Context,
  name: string,
  options: AbortOptions,
): Promise<boolean> {
  return (await leases.read(lockNameOf(name), options)).holder !== undefined
}

/** Runs `work` under a network-wide lease, so that only one command changes a project at a time. */
export async function withProjectLock<Answer>(
  context: Context,
  name: string,
  call: Call,
  work: (call: Call) => Promise<Answer>,
): Promise<Answer> {
  await using lock = await acquireLock(context, lockNameOf(name), {
    signal: call.signal,
    onWait: () => call.waitFor(`another command that changes ${name}`),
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
