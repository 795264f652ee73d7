import type { Random } from '@mycelium/interface'
import type { Strategy } from './link-scheduler.ts'
import type { SessionLimits } from './session-types.ts'

export interface SessionConfig extends SessionLimits {
  readonly role: 'opener' | 'acceptor'
  /** The method of choosing a link for each fragment. */
  readonly strategy: Strategy
  /** The ping interval of each link, in milliseconds. */
  readonly keepAliveMs: number
  /** How long a link may be silent before it is dropped. */
  readonly silenceMs: number
  /** How long the session survives without any link. */
  readonly graceMs: number
  /**
   * If true, a session without links ends once every path refuses connections.
   * @default false
   */
  readonly isRefusalFinal?: boolean
  /** The timeout for one connection, including its handshake. */
  readonly connectMs: number
  /** The first reconnect delay while no link works. It doubles up to `backoffMsMax`. */
  readonly backoffMs: number
  readonly backoffMsMax: number
  /** The retry delay of a failed path while another works. It grows by half, up to a minute. */
  readonly retryMs: number
  /** The fragment size in bytes, which must be equal at both ends. */
  readonly fragmentBytes: number
}

export interface SessionDeps {
  /** The source of jitter between attempts. */
  readonly random: Random
  /** Allocates memory for a message. It need not be zeroed. */
  readonly allocate: (bytes: number) => Uint8Array
}
