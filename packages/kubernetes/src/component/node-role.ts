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
  readonly desk: PeerRpc
  readonly duties: Retries
}

/** What a server does otherwise than an agent. Each rejects only when its signal aborts. */
export interface NodeRole {
  /** What must be there before any program, and whether the machine has its lease or not. */
  open(signal: AbortSignal): Promise<AsyncDisposable>
  /** For a start of the programs. It may also reject if one of them is missing. */
  plan(signal: AbortSignal): Promise<Setup>
  /** Once the API answers. */
  connect(signal: AbortSignal): Promise<KubernetesClient>
  /** From then on. */
  serve(client: KubernetesClient, signal: AbortSignal): Promise<void>
}

/** By which agents reach the API of a server. */
export const API_CHANNELS = { purposePrefix: 'kubernetes/', service: 'api' } as const
/** The life of an agent's token. It asks for a new one every hour. */
export const TOKEN_SECONDS = 86_400
