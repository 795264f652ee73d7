import type { Duplex } from 'node:stream'
import type { Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'

/** How long a check waits for a reset. A gateway without root accepts first, and resets later. */
const RESET_MS_MAX = 300

/** What an export leads to, on the node that runs its bridge. */
export interface Target extends Partial<AsyncDisposable> {
  /** What the other side is told of it. */
  readonly type: string
  readonly port?: number
  connect(stream: { readonly id: string; readonly signal: AbortSignal }): Promise<Duplex>
  /** Rejects with the reason if it is not healthy. */
  check(signal: AbortSignal): Promise<void>
}

/** Returns a target that is healthy while it accepts a connection. */
export function tcpTarget(clock: Clock, connect: (signal: AbortSignal) => Promise<Duplex>): Target {
  return {
    type: 'tcp',
    connect: ({ signal }) => connect(signal),
    check: async (signal) => {
      const stream = (await connect(signal)).on('error', () => {}).resume()
      await pause(RESET_MS_MAX, signal, clock)
      const { errored } = stream
      // The server gets an ordinary end first, because many log a reset as an error.
      stream.end()
      await pause(RESET_MS_MAX, signal, clock)
      stream.destroy()
      if (errored) throw errored
    },
  }
}
