import type { NodeId } from '@mycelium/interface'
import type { Definitions } from './definitions.ts'
import type { NodePolicy, ProcessHostDeps } from './host-deps.ts'
import type { PeerNetwork } from './peer-network.ts'

/** What the parts of a host share. */
export interface HostContext extends Required<Omit<ProcessHostDeps, 'policy' | 'transport'>> {
  readonly self: NodeId
  readonly policy: NodePolicy
  readonly network: PeerNetwork
  readonly definitions: Definitions
  /** Aborts when the host stops. */
  readonly signal: AbortSignal
}
