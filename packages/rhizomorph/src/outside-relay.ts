/** A relay for links that is no member of the network, and the connections to its own service. */
import type { Duplex } from 'node:stream'
import type { AbortOptions, Clock, Defaulted, NodeId } from '@mycelium/interface'
import { checkFactory, checkFields, checkOptions } from '@mycelium/interface/arguments'
import { withClock } from '@mycelium/interface/system'
import { CREDENTIALS } from './arguments.ts'
import { LinkListeners } from './link-listeners.ts'
import { identifyPeer, type NodeKeys } from './link-peer.ts'
import { readLinkProof } from './link-proof.ts'
import type { LinkSocket } from './link-socket.ts'
import { checkEndpoint } from './node-arguments.ts'
import type { LinkTrust } from './node-types.ts'
import { dialRelay, Rendezvous, type RendezvousPoint } from './rendezvous.ts'
import { refuse, type TlsCredentials } from './tls-sockets.ts'

/** The timeout of a connection's handshake, and then of its first message. */
const CONNECT_MS = 10_000
const CONNECTIONS_MAX = 4_096

export interface LinkRelayDeps {
  readonly clock: Clock
  /** Says which nodes may connect. */
  readonly trust: LinkTrust
  /** Takes each connection of {@link dialLinkRelay}. No delegate of a node can make one. */
  readonly serve: (socket: Duplex, from: NodeId) => void
}

export interface LinkRelayInit {
  /** The result of `certifyNodeKey` for the relay's key. */
  readonly credentials: TlsCredentials
  /** The addresses to listen on, all with one port. Port 0 picks a free one. */
  readonly listen: { readonly hosts: readonly string[]; readonly port: number }
}

export interface LinkRelay extends AsyncDisposable {
  readonly port: number
  /** Closes all connections of the nodes that `trust` no longer allows. */
  recheck(): void
}

/**
 * Starts a relay at which the ends of links meet. It cannot read them, and has no channels of its
 * own. Rejects with the system's error if it cannot listen.
 */
export async function startLinkRelay(
  given: Defaulted<LinkRelayDeps>,
  init: LinkRelayInit,
): Promise<LinkRelay> {
  checkFactory(
    'startLinkRelay',
    [given, { trust: ['mayLink', 'nodeOf'], serve: 'function' }],
    [init, { credentials: 'object', listen: 'object' }],
  )
  checkEndpoint(init)
  const deps = withClock(given)
  const { clock, trust, serve } = deps
  const rendezvous = new Rendezvous(clock)
  const sockets = new Map<LinkSocket, NodeId>()
  let isStopped = false
  const take = async (socket: LinkSocket): Promise<void> => {
    const peer = identifyPeer(socket, deps)
    if (!peer || peer.untimely || isStopped || !trust.mayLink(peer.node)) return refuse(socket)
    sockets.set(socket, peer.node)
    socket.once('close', () => sockets.delete(socket))
    const { purpose, id } = await readLinkProof(socket, AbortSignal.timeout(CONNECT_MS))
    if (purpose === 'meet') rendezvous.add(socket, peer.node, id)
    else if (purpose === 'serve' && peer.delegation === undefined) serve(socket, peer.node)
    else refuse(socket)
  }
  const listeners = new LinkListeners(
    { clock, onSocket: (socket) => void take(socket).catch(() => refuse(socket)) },
    { ...init, tls: init.credentials, handshakeMs: CONNECT_MS, sessionsMax: CONNECTIONS_MAX },
  )
  await listeners.listen()
  const recheck = (): void => {
    for (const [socket, node] of sockets) if (isStopped || !trust.mayLink(node)) refuse(socket)
  }
  return {
    port: listeners.port ?? 0,
    recheck,
    [Symbol.asyncDispose]: async () => {
      isStopped = true
      recheck()
      await listeners.close()
    },
  }
}

/**
 * Opens an encrypted stream to the service of a relay, which closes it if it does not know this
 * node. Rejects with the system's error, or with `ERR_RHIZOMORPH_PEER_KEY` if another key answers.
 */
export async function dialLinkRelay(
  deps: Defaulted<Pick<LinkRelayDeps, 'clock'>> & { readonly trust: NodeKeys },
  init: { readonly credentials: TlsCredentials; readonly relay: RendezvousPoint } & AbortOptions,
): Promise<Duplex> {
  checkFactory(
    'dialLinkRelay',
    [deps, { trust: ['nodeOf'] }],
    [init, { credentials: 'object', relay: 'object', signal: 'signal?' }],
  )
  checkFields('credentials', init.credentials, CREDENTIALS)
  checkOptions('relay', init.relay, { node: 'string', host: 'string', port: 'number' })
  init.signal?.throwIfAborted()
  const signal = AbortSignal.any([AbortSignal.timeout(CONNECT_MS), ...[init.signal ?? []].flat()])
  const dialling = { ...withClock(deps), tls: init.credentials }
  return await dialRelay(dialling, init.relay, { purpose: 'serve' }, signal)
}
