import type { EndophyteHost } from '@mycelium/endophyte'
import type { MemoryComparison } from '../schemas/host-figures.ts'

/**
 * Sends the hash of every page with the next `checkpoints` checkpoints, and counts the pages that
 * differ on the standbys. Rejects if the guest loses its last standby, or ends here, before that.
 * `cancelled` ends the hashing at once, so that another comparison may begin in the same turn.
 */
export async function verifyMemory(
  host: Pick<EndophyteHost, 'addEventListener' | 'setHashing' | 'stats' | 'ended'>,
  checkpoints: number,
  cancelled: AbortSignal,
): Promise<MemoryComparison> {
  const { promise, resolve, reject } = Promise.withResolvers<MemoryComparison>()
  const listening = new AbortController()
  const { signal } = listening
  const found = { checkpoints: 0, differingPagesMax: 0 }
  const needStandby = (standbys: readonly unknown[]): void => {
    if (standbys.length === 0) reject(new Error('no standby holds its memory'))
  }
  host.addEventListener('in-sync', ({ detail }) => needStandby(detail.members), { signal })
  host.addEventListener(
    'epoch',
    ({ detail: { mismatchPages } }) => {
      if (mismatchPages === undefined) return // it was taken before the hashing began
      found.differingPagesMax = Math.max(found.differingPagesMax, mismatchPages)
      if (++found.checkpoints === checkpoints) resolve({ ...found })
    },
    { signal },
  )
  const end = (): void => {
    if (!signal.aborted) host.setHashing(false)
    listening.abort()
  }
  const cancel = (): void => {
    end()
    reject(cancelled.reason)
  }
  cancelled.addEventListener('abort', cancel, { signal })
  void host.ended.then(() => reject(new Error('it no longer runs on this node')))
  needStandby(host.stats()?.inSync ?? [])
  host.setHashing(true)
  try {
    return await promise
  } finally {
    end()
  }
}
