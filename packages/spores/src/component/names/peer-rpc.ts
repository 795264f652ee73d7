/**
 * The request with which a node that is no authority gets its first name. It holds only the wanted
 * name. The connection says whose name that is, so no node can ask for another.
 */
import { nodeName, NotReadyError } from '@mycelium/component'
import type { AbortOptions, MessageTransport, NodeId } from '@mycelium/interface'

/** The limits of the transport. A message is a name. */
export const NAMES_TRANSPORT = { messageBytesMax: 256, handlersMax: 1 } as const

/** How many authorities without a link one attempt asks. Without a quorum, all would refuse. */
const UNLINKED_MAX = 3

/** Serves the requests of other nodes. Returns a function that stops serving. */
export function serveClaims(
  transport: MessageTransport,
  claim: (node: NodeId, wanted: string, options: AbortOptions) => Promise<void>,
): () => void {
  return transport.handle(async (from, message, options) => {
    await claim(from, nodeName.parse(new TextDecoder().decode(message)), options)
    return new Uint8Array()
  })
}

/**
 * Asks reachable authorities in turn to name this node, those with a link first. Those of an older
 * release refuse.
 */
export async function requestName(
  transport: MessageTransport,
  { authorities, wanted }: { readonly authorities: readonly NodeId[]; readonly wanted: string },
  options: AbortOptions,
): Promise<void> {
  let cause: unknown
  const peers = transport.peers()
  const linked = peers.filter((peer) => authorities.includes(peer))
  const unlinked = authorities.filter((node) => !peers.includes(node))
  for (const authority of [...linked, ...unlinked.slice(0, UNLINKED_MAX)]) {
    try {
      return void (await transport.request(authority, Buffer.from(wanted), options))
    } catch (error) {
      cause = error
    }
  }
  throw new NotReadyError('no reachable authority has named this node', { cause })
}
