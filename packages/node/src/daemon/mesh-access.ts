/** What the daemon tells its fabric and its components about peers. */
import { type MeshControl, type NodeContext, NotReadyError } from '@mycelium/component'
import type { ComponentHost } from '@mycelium/component/host'
import type { Fabric, KnownPeer } from '@mycelium/fabric'
import type { Membership } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { EffectiveConfig } from '../config/config.ts'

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
 * Returns the fabric as components see it. They treat its peers as the reachable members, and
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
    measureRoundTripMs: async (peer) => await fabric.measureRoundTripMs?.(peer),
    learn: (peer, addresses) => fabric.learn(peer, addresses),
    useOutsideRelay: (relay) => fabric.useOutsideRelay?.(relay),
    checkPeers: async (peers) => (await fabric.checkPeers?.(peers)) ?? [],
  }
}

export interface MeshControlDeps {
  readonly fabric: Fabric
  readonly membership: Pick<Membership, 'status'>
  readonly effective: EffectiveConfig
  readonly components: () => Pick<ComponentHost, 'partners' | 'management' | 'discovery'>
}

/** Returns the controls with which gossip limits this node's links. */
export function createMeshControl(deps: MeshControlDeps): MeshControl {
  const { fabric, effective, components } = deps
  let isPartial = false
  return {
    limitLinks: (limit) => {
      isPartial = limit !== undefined
      fabric.limitLinks?.(limit)
    },
    isPartial: () => isPartial,
    isReachable: (node) => fabric.isReachable?.(node) === true,
    partners: () => [
      ...configuredPeers(effective).map(({ peer }) => peer),
      ...signingAuthorities(deps),
      ...components().partners(),
    ],
    isVoter: () => components().management?.isVoter?.() ?? false,
    voters: () => components().discovery?.voters?.() ?? [],
  }
}

/**
 * Returns as many reachable authorities as must sign a certificate, those with a link first. The
 * membership asks only connected ones, and has to renew certificates even without any voter.
 */
function signingAuthorities({ fabric, membership }: MeshControlDeps): readonly NodeId[] {
  const { authorities = [], authorityThreshold = 0 } = membership.status().network ?? {}
  const reachable = new Set(authorities.filter((node) => fabric.isReachable?.(node)))
  const linked = fabric.peers.map(({ peer }) => peer).filter((peer) => reachable.has(peer))
  return [...new Set([...linked, ...reachable])].slice(0, authorityThreshold)
}
