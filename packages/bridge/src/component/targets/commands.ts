import { createServer } from 'node:http'
import { NotReadyError, STALE_HEADER } from '@mycelium/component'
import { COMMANDS } from '../constants.ts'
import type { Context } from '../context.ts'
import { streamPair } from '../stream-pair.ts'
import type { Target } from './target.ts'

/** How often the time limit of requests is checked. */
const CHECK_INTERVAL_MS = 2_000

/**
 * Returns the command interface as a target. Its server has no port, and only the streams of this
 * bridge lead to it, so the bridge's key is the only credential of these grants.
 */
export function commandsTarget(context: Context, bridge: string, grants: string[]): Target {
  const { access, serveCommands } = context
  const ids = new WeakMap<object, string>()
  const server = createServer({ connectionsCheckingInterval: CHECK_INTERVAL_MS })
  server.maxRequestsPerSocket = 1
  serveCommands?.(server, async ({ socket }) => {
    const address = `stream ${ids.get(socket)}`
    const caller = await access.callerWith({ name: `bridge:${bridge}`, address, grants })
    return { caller, headers: caller.isStale ? { [STALE_HEADER]: 'yes' } : {} }
  })
  // Node enforces the time limits of requests only after this event.
  server.emit('listening')
  return {
    type: COMMANDS,
    connect: ({ id }) => {
      const [near, far] = streamPair()
      ids.set(far, id)
      server.emit('connection', far)
      return Promise.resolve(near)
    },
    check: async () => {
      if (!serveCommands || !(await access.accounts.tryRead()))
        throw new NotReadyError('this node cannot check callers now')
    },
    [Symbol.asyncDispose]: () => Promise.resolve(void server.close()),
  }
}
