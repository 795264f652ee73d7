/** Finds the members of one network on the LAN, under a name that other networks do not use. */
import { createHash } from 'node:crypto'
import type { NodeId } from '@mycelium/interface'
import { type LanAnswer, type LanDiscoveryDeps, startLanDiscovery } from './lan-discovery.ts'
import type { FabricService } from './types.ts'

/** The name under which `mdns: true`, and so a node of an earlier release, announces itself. */
const LIBP2P_NAME = '_p2p._udp.local'
/** With this gap between answers, 100 members send at most 20 packets a second. */
const ANSWER_GAP_MS = 5_000
const TAG_BYTES = 8

interface Deps extends LanDiscoveryDeps {
  readonly fabric: FabricService
  found(peer: NodeId, address: string): void
}

export async function discoverMembers(
  deps: Deps,
  { network, listen }: { readonly network: string; readonly listen: readonly string[] },
): Promise<Disposable> {
  const { fabric } = deps
  const hash = createHash('sha256').update(`mycelium/mdns/1 ${network}`).digest()
  const own = `_${hash.toString('hex', 0, TAG_BYTES)}._udp.local`
  const found = ({ name, peer, host, port }: LanAnswer): void => {
    if (name !== own && name !== LIBP2P_NAME) return
    // A connected node learns of new members from its peers, and need not dial everyone it hears.
    const mayBeNew = name === own && fabric.peers.length === 0
    if (mayBeNew || fabric.known.some((known) => known.peer === peer)) {
      deps.found(peer, `/ip4/${host}/tcp/${port}`)
    }
  }
  const answers = { node: fabric, isFor: (name: string) => name === own, gapMs: ANSWER_GAP_MS }
  const discovery = await startLanDiscovery(deps, { listen, asksFor: own, found, answers })
  const update = (): void => discovery.setConnected(fabric.peers.length > 0)
  fabric.addEventListener('peer:up', update)
  fabric.addEventListener('peer:down', update)
  update()
  return discovery
}
