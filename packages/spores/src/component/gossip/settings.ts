import { type ConfigOf, wholeNumber } from '@mycelium/component'

/** The maximum number of nodes in `peers.cbor`. Older releases ignore a file with more. */
export const PEERS_MAX = 1_024

export const GOSSIP_SETTINGS = {
  /**
   * The size up to which the network keeps a connection between every pair of nodes. Above it, this
   * node keeps only a few. See docs/explanation/discovery.md.
   */
  meshNodes: wholeNumber(2, 2_048).default(32),
}

export type GossipConfig = ConfigOf<typeof GOSSIP_SETTINGS>
