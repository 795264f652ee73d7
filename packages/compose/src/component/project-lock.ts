import { codeOf, NotReadyError } from '@mycelium/component'
import { type Call, SHARED_STATE } from './call.ts'
import type { Context } from './context.ts'

/** So long the next command waits for one whose daemon has died. It outlasts an election. */
const TTL_MS = 15_000
const RELEASE_MS_MAX = 3_000

/** Does `work` while no other command in the network changes that project. */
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
    const fix = 'give the command again when mycelium status says that the node is ready'
    throw new NotReadyError(`this node lost the network while it changed ${name}`, { fix, cause })
  } finally {
    call.waitFor(SHARED_STATE)
    // Otherwise it runs out.
    await lease.release({ signal: AbortSignal.timeout(RELEASE_MS_MAX) }).catch(() => {})
    await lease[Symbol.asyncDispose]()
  }
}
