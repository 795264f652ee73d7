import { createLeaseServer } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** A lease server that lives as long as its parent. Says `ready` once it grants. */
export async function runLeaseServer(folder: string, signal: AbortSignal): Promise<number> {
  const server = createLeaseServer({ clock: createBoottimeClock() }, { folder })
  const ended = untilParentGone(signal)
  await server.start()
  tellParent({ type: 'ready', socketPath: server.socketPath })
  await aborted(ended)
  await server.stop()
  return 0
}
