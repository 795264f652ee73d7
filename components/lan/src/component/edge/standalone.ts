import { NotReadyError, type Paths, type Standalone } from '@mycelium/component'
import { createSystemClock, unlessAborted } from '@mycelium/interface/system'
import { readEdgeIdentity, writeEdgeIdentity } from './identity.ts'
import { isPortOpen } from './port-probe.ts'
import { RELAY_PORTS } from './wire.ts'

/** Returns true if an edge runs on this machine. It opens this port last. */
export async function isEdgeRunning(): Promise<boolean> {
  return await isPortOpen({ host: '127.0.0.1', port: RELAY_PORTS.links })
}

/** Returns the edge, if `edge enable` has made this machine one. */
export async function standaloneEdge(paths: Paths): Promise<Standalone | undefined> {
  const identity = await readEdgeIdentity(paths)
  if (identity === undefined) return undefined
  return {
    what: `the edge ${identity.address}`,
    ports: [RELAY_PORTS.fabric, RELAY_PORTS.links],
    isRunning: isEdgeRunning,
    run: async ({ logger, signal }) => {
      const { EdgeServer } = await import('./server.ts')
      await using server = new EdgeServer(
        { clock: createSystemClock(), logger, save: (next) => writeEdgeIdentity(paths, next) },
        identity,
      )
      await server.start()
      const cause = await unlessAborted(server.lost, signal).catch(() => undefined)
      if (cause) throw new NotReadyError(`the edge cannot go on: ${cause.message}`, { cause })
    },
  }
}
