import { codeOf, EXIT_USAGE, RemoteError } from '@mycelium/component'
import { converse } from '@mycelium/component/conversation'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'

/** The delay before the next connection. It doubles while connections end early. */
const RETRY_MS = { min: 100, max: 3_000 } as const

export interface ScreenTarget {
  readonly name: string
  /** The daemon's socket, or a remote context. */
  readonly socket: string
  readonly note: (line: string) => void
  readonly signal: AbortSignal
}

/** One connection to the VNC server of a VM. */
export interface ScreenConnection {
  /** Never rejects: the bytes are lost if the connection has ended. */
  send(bytes: Uint8Array): Promise<void>
  close(): void
}

/** Starts to use a new connection, and returns the function that takes the server's bytes. */
export type ScreenUser = (server: ScreenConnection) => (bytes: Uint8Array) => Promise<void>

/**
 * Connects to a VM's screen again and again, wherever it runs, and resolves when `signal` aborts.
 * Rejects with the node's error if a retry cannot help, or with a `RangeError` of `use`.
 */
export async function followScreen(target: ScreenTarget, use: ScreenUser): Promise<void> {
  const { name, socket, note, signal } = target
  let noted = ''
  for (let delayMs: number = RETRY_MS.min; !signal.aborted; await pause(delayMs, signal)) {
    const [closed, startedAt] = [new AbortController(), performance.now()]
    const ended = AbortSignal.any([signal, closed.signal])
    const command = { name: 'vm.screen', input: { name } }
    let receive: ReturnType<ScreenUser> | undefined
    try {
      await converse(socket, command, {
        signal: ended,
        onMessage: async (message, caller) => {
          if (message instanceof Uint8Array) return await receive?.(message)
          noted = ''
          const send = (bytes: Uint8Array) => caller.send(bytes).catch(() => {})
          receive = use({ send, close: () => closed.abort() })
        },
      })
    } catch (error) {
      if (isFinal(error)) throw error
      const why = messageOf(error)
      if (!ended.aborted && why !== noted) note(`waiting for the screen of ${name}: ${why}`)
      noted = why
    }
    const hasLasted = performance.now() - startedAt > RETRY_MS.max
    delayMs = hasLasted ? RETRY_MS.min : Math.min(2 * delayMs, RETRY_MS.max)
  }
}

function isFinal(error: unknown): boolean {
  if (error instanceof RemoteError && error.exitCode === EXIT_USAGE) return true
  return error instanceof RangeError || codeOf(error) === 'ERR_NODE_FORBIDDEN'
}
