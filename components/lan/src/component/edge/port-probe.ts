import type { Clock } from '@mycelium/interface'
import { openSocket } from '@mycelium/interface/net'
import { pause, withTimeout } from '@mycelium/interface/system'

/** The timeout of a connection. It allows for two lost SYNs. */
const CONNECT_MS = 5_000
/** The pause after a success, and that after a failure. */
const PAUSE_MS = { open: 60_000, closed: 5_000 } as const
/** A port counts as closed after this many failures in a row, which outlast a failover. */
export const FAILURES_MAX = 4

interface Target {
  readonly host: string
  readonly port: number
}

/** Resolves to true if the port accepts a TCP connection. It sends no data. */
export async function isPortOpen({ host, port }: Target, signal?: AbortSignal): Promise<boolean> {
  const socket = await openSocket({ host, port }, { signal }).catch(() => undefined)
  socket?.destroy()
  return socket !== undefined
}

/** Connects to a public port of the edge as a client does, and so finds what blocks clients. */
export class PortProbe {
  #failures = 0

  get isClosed(): boolean {
    return this.#failures >= FAILURES_MAX
  }

  /** @param targetOf - returns undefined while the port need not be open */
  async run(clock: Clock, targetOf: () => Target | undefined, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const target = targetOf()
      const isOpen =
        target !== undefined &&
        (await withTimeout({ clock, ms: CONNECT_MS, signal }, (late) =>
          isPortOpen(target, late),
        ).catch(() => false))
      this.#failures = isOpen || target === undefined ? 0 : this.#failures + 1
      await pause(PAUSE_MS[isOpen ? 'open' : 'closed'], signal, clock)
    }
  }
}
