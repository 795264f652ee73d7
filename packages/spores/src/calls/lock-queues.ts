import { addAbortListener } from 'node:events'
import { LeaseFullError, LeaseUnavailableError } from '@mycelium/lease'

/** The most callers of one process that wait for one lock. */
export const LOCK_CALLERS_MAX = 16_384

type Turn = PromiseWithResolvers<void>

/**
 * Lets one caller at a time ask the grantor for a name, in the order of the calls. So a process
 * takes one place among a lease's waiters, however many of its callers wait.
 */
export class LockQueues {
  /** The callers behind the one that is asking, for each name that is being asked for. */
  readonly #queues = new Map<string, Set<Turn>>()

  /**
   * Runs `ask` once the earlier calls for `name` have settled. If one of them finds no grantor, the
   * callers behind it get its error, or each would wait as long again.
   *
   * @throws {LeaseFullError} `ERR_LEASE_FULL` if too many callers wait
   */
  async inTurn<T>(name: string, signal: AbortSignal, ask: () => Promise<T>): Promise<T> {
    const known = this.#queues.get(name)
    const queue = known ?? new Set<Turn>()
    if (known === undefined) this.#queues.set(name, queue)
    else await waitIn(queue, name, signal)
    try {
      return await ask()
    } catch (error) {
      if (error instanceof LeaseUnavailableError) {
        for (const turn of queue) turn.reject(error)
        queue.clear()
      }
      throw error
    } finally {
      const [next] = queue
      if (next === undefined) this.#queues.delete(name)
      else if (queue.delete(next)) next.resolve()
    }
  }
}

async function waitIn(queue: Set<Turn>, name: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  if (queue.size + 1 >= LOCK_CALLERS_MAX) {
    throw new LeaseFullError(name, { limit: `${LOCK_CALLERS_MAX} callers of this process wait` })
  }
  const turn: Turn = Promise.withResolvers()
  queue.add(turn)
  using _ = addAbortListener(signal, () => {
    if (queue.delete(turn)) turn.reject(signal.reason)
  })
  await turn.promise
}
