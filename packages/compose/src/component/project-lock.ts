import { codeOf, NotReadyError } from '@mycelium/component'
import { type Call, SHARED_STATE } from './call.ts'
import type { Context } from './context.ts'

/** How long the next command waits if the lock holder's daemon dies. It outlasts an election. */
const TTL_MS = 15_000
const RELEASE_MS_MAX = 3_000

/** The lock expired, because this node could not renew it. */
export class LockLostError extends NotReadyError {}

/** Runs `work` under a network-wide lease, so that only one command changes a project at a time. */
export async function withProjectLock<Answer>(
  { leases }: Context,
  name: string,
  call: Call,
  work: (call: Call) => Promise<Answer>,
): Promise<Answer> {
  const { signal } = call
  const init = { ttlMs: TTL_MS, record: new Uint8Array() }
  const key = `project/${name}`
  const lease = await leases
    .acquire(key, { ...init, wait: false }, { signal })
    .catch((error: unknown) => {
      if (codeOf(error) !== 'ERR_LEASE_HELD') throw error
      call.waitFor(`another command that changes ${name}`)
      return leases.acquire(key, init, { signal })
    })
  call.waitFor(SHARED_STATE)
  try {
    return await work({ ...call, signal: AbortSignal.any([signal, lease.lost]) })
  } catch (cause) {
    if (!lease.lost.aborted) throw cause
    const fix = 'repeat the command when mycelium status says that the node is ready'
    throw new LockLostError(`this node lost the network while it changed ${name}`, { fix, cause })
  } finally {
    call.waitFor(SHARED_STATE)
    // If the release fails, the lease expires.
    await lease.release({ signal: AbortSignal.timeout(RELEASE_MS_MAX) }).catch(() => {})
    await lease[Symbol.asyncDispose]()
  }
}
