import type { KubernetesClient } from '../client.ts'
import type { Setup } from '../core/setup.ts'
import type { Context, Enabled } from './context.ts'
import type { PeerRpc } from './peer-rpc.ts'
import type { Retries } from './retries.ts'
import type { RosterStore } from './store.ts'

export interface NodeRoleDeps {
  readonly context: Context
  readonly machine: Enabled
  readonly roster: RosterStore
  readonly peers: PeerRpc
  readonly retries: Retries
}

/** What differs between a server and an agent. Each method rejects only when its signal aborts. */
export interface NodeRole {
  /** Sets up what must exist before any program starts, with or without the machine's lease. */
  open(signal: AbortSignal): Promise<AsyncDisposable>
  /** Returns the files and programs to start. It may also reject if a program is missing. */
  plan(signal: AbortSignal): Promise<Setup>
  /** Resolves with a client once the API server responds. */
  connect(signal: AbortSignal): Promise<KubernetesClient>
  /** Does the role's ongoing work while the API is available. */
  serve(client: KubernetesClient, signal: AbortSignal): Promise<void>
}

/** The channels by which agents reach a server's API. */
export const API_CHANNELS = { purposePrefix: 'kubernetes/', service: 'api' } as const
/** The lifetime of an agent's token. The agent renews it every hour. */
export const TOKEN_SECONDS = 86_400
