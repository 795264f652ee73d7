/** Lets a node without a daemon notice that another one has started again. */
import { once } from 'node:events'
import { openSocket } from '@mycelium/interface/net'
import { pause } from '@mycelium/interface/system'

const POLL_INTERVAL_MS = 250
const CONNECT_MS_MAX = 5_000
/** A direct TCP address. That of a relay has more parts, and says nothing about the node. */
const DIRECT = /^\/(?:ip|dns)[46]?\/([^/]+)\/tcp\/(\d+)(?:\/p2p\/\w+)?$/

/**
 * Resolves when one of the multiaddrs accepts a connection after it has failed to, or when `signal`
 * aborts. An address that never closes belongs to another program, or to a daemon that hangs.
 */
export async function watchReturn(
  addresses: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const found = new AbortController()
  const end = AbortSignal.any([signal, found.signal])
  const watch = async (address: string): Promise<void> => {
    const [, host, port] = DIRECT.exec(address) ?? []
    if (host === undefined) return
    for (let wasClosed = false; !end.aborted; await pause(POLL_INTERVAL_MS, end)) {
      const state = await probe(host, Number(port), end)
      if (state === 'open' && wasClosed) found.abort()
      wasClosed ||= state === 'closed'
    }
  }
  await Promise.all([...new Set(addresses)].map(watch))
  if (!end.aborted) await once(end, 'abort')
}

/** A timeout proves nothing, because this process may have stalled. */
async function probe(
  host: string,
  port: number,
  end: AbortSignal,
): Promise<'open' | 'closed' | 'silent'> {
  const signal = AbortSignal.any([end, AbortSignal.timeout(CONNECT_MS_MAX)])
  try {
    const socket = await openSocket({ host, port }, { signal })
    socket.destroy()
    return 'open'
  } catch {
    return signal.aborted ? 'silent' : 'closed'
  }
}
