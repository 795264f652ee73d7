import { createLeaseServer } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** Runs a lease server until the parent ends. It sends `ready` once it can grant leases. */
export async function runLeaseServer(folder: string, signal: AbortSignal): Promise<number> {
  const server = createLeaseServer({ clock: createBoottimeClock() }, { folder })
  const ended = untilParentGone(signal)
  await server.start()
  tellParent({ type: 'ready', socketPath: server.socketPath })
  await aborted(ended)
  await server.stop()
  return 0
}
