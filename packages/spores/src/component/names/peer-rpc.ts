/**
 * The request with which a node that is no authority gets its first name. It holds only the wanted
 * name. The connection says whose name that is, so no node can ask for another.
 */
import { nodeName, NotReadyError } from '@mycelium/component'
import { PeerRequest, type PeerRequestDeps } from '@mycelium/component/peers'
import type { AbortOptions, NodeId } from '@mycelium/interface'

export const NAME_CLAIMS = new PeerRequest<string, null>({
  name: 'names',
  summary: 'claim its own first name',
  callers: 'members',
  request: {
    encode: (name: string) => Buffer.from(name),
    decode: (bytes: Uint8Array) => nodeName.safeParse(new TextDecoder().decode(bytes)).data,
  },
  response: { encode: () => new Uint8Array(), decode: () => null },
  limits: { messageBytesMax: 256, handlersMax: 1 },
  timeoutMs: 30_000,
})

/** How many authorities without a link one attempt asks. Without a quorum, all would refuse. */
const UNLINKED_MAX = 3

/**
 * Asks reachable authorities in turn to name this node, those with a link first. Those of an older
 * release refuse.
 */
export async function requestName(
  deps: PeerRequestDeps,
  { authorities, wanted }: { readonly authorities: readonly NodeId[]; readonly wanted: string },
  options: AbortOptions,
): Promise<void> {
  let cause: unknown
  const peers = NAME_CLAIMS.transportOf(deps).peers()
  const linked = peers.filter((peer) => authorities.includes(peer))
  const unlinked = authorities.filter((node) => !peers.includes(node))
  for (const authority of [...linked, ...unlinked.slice(0, UNLINKED_MAX)]) {
    try {
      return void (await NAME_CLAIMS.ask(deps, authority, wanted, options))
    } catch (error) {
      cause = error
    }
  }
  throw new NotReadyError('no reachable authority has named this node', { cause })
}
