import type { NodeType } from '@mycelium/identity'
import { DELAY_MS_MAX, HEARTBEAT_MS } from './constants.ts'

/** The defaults of one node type. */
export interface NodePreset {
  /** Multiaddrs to listen on. */
  readonly listen: readonly string[]
  /** Whether it relays connections between members that cannot reach each other. */
  readonly isRelay: boolean
  readonly heartbeatMs: number
  readonly dialDelayMsMax: number
  /** How much of the machine it offers: all that is free, spare capacity only, or nothing. */
  readonly resources: 'full' | 'adaptive' | 'minimal'
}

/** A free port on every IPv4 and IPv6 address. */
const ANY: readonly string[] = ['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0']

const FULL: NodePreset = {
  listen: ANY,
  isRelay: true,
  heartbeatMs: HEARTBEAT_MS,
  dialDelayMsMax: DELAY_MS_MAX,
  resources: 'full',
}

/** The presets by node type, each written as its differences from a full node. */
export const NODE_PRESETS: Readonly<Record<NodeType, NodePreset>> = Object.freeze({
  'sclerotium-dedicated': FULL,
  // It does not relay, because relayed connections would break whenever it goes offline.
  'sclerotium-dynamic': { ...FULL, isRelay: false },
  rhizomorph: { ...FULL, resources: 'adaptive' },
  // A client node is often on battery, behind NAT or on a metered line, so it only dials out.
  hypha: {
    ...FULL,
    listen: [],
    isRelay: false,
    heartbeatMs: 6 * HEARTBEAT_MS,
    resources: 'minimal',
  },
})
