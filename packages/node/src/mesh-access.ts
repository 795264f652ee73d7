/** What the daemon tells its fabric and its components about peers. */
import { type NodeContext, NotReadyError } from '@mycelium/component'
import type { Fabric, KnownPeer } from '@mycelium/fabric'
import type { NodeId } from '@mycelium/interface'
import type { EffectiveConfig } from './config.ts'

/**
 * Returns the peers of the configuration.
 * @throws {NotReadyError} if an address does not end with `/p2p/<id>`
 */
export function configuredPeers({ config }: EffectiveConfig): readonly KnownPeer[] {
  return config.peers.map((address) => {
    const id = /\/p2p\/([^/]+)$/.exec(address)?.[1]
    if (id === undefined) {
      throw new NotReadyError(`the peer ${address} does not end with /p2p/<its id>`)
    }
    return { peer: id as NodeId, addresses: [address] }
  })
}

/**
 * Returns the fabric as components see it. They take its peers for the reachable members, and
 * would move work away from any other. So a live member whose link opens on demand is a peer too.
 */
export function fabricOfComponents(fabric: Fabric): NodeContext['fabric'] {
  return {
    nodeId: fabric.nodeId,
    get addresses() {
      return fabric.addresses
    },
    get peers() {
      const unlinked = (fabric.onDemand ?? []).map(({ peer, addresses: [address = ''] }) => {
        return { peer, address, isOutbound: true, isRelayed: false }
      })
      return [...fabric.peers, ...unlinked]
    },
    roundTripMs: (peer) => fabric.roundTripMs(peer),
    learn: (peer, addresses) => fabric.learn(peer, addresses),
  }
}
