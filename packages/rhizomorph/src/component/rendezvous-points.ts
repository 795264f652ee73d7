import type { NodeContext } from '@mycelium/component'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { isBehindRouter } from '@mycelium/interface/net'
import { pause } from '@mycelium/interface/system'
import { decodeAnswer, encodeRequest } from '../introduction-wire.ts'
import type { RendezvousPoint } from '../rendezvous.ts'

/** Captures the relay of a relayed multiaddr. */
const RELAY = /\/p2p\/([^/]+)\/p2p-circuit/
/** The pause before a member that has not answered is asked for its port again. */
const ASK_AGAIN_MS = 1_000

export interface RendezvousPointsDeps extends Pick<NodeContext, 'clock' | 'fabric' | 'logger'> {
  readonly transport: MessageTransport
  /** Returns this node's own point, while it listens. */
  readonly own: () => RendezvousPoint | undefined
}

/**
 * Finds the relays at which this machine can meet others: the members that it has dialled through
 * a router, and those through which the fabric reaches a peer.
 */
export class RendezvousPoints implements Disposable {
  readonly #deps: RendezvousPointsDeps
  /** The point is undefined until the member has told its port. */
  readonly #members = new Map<NodeId, { point?: RendezvousPoint }>()
  readonly #stopped = new AbortController()
  /** The relay that is no member, if the network has one. */
  outside: RendezvousPoint | undefined

  constructor(deps: RendezvousPointsDeps) {
    const options = { signal: this.#stopped.signal }
    const { transport } = (this.#deps = deps)
    transport.addEventListener('peer:up', ({ detail }) => this.#met(detail.peer), options)
    transport.addEventListener(
      'peer:down',
      ({ detail }) => this.#members.delete(detail.peer),
      options,
    )
    for (const peer of transport.peers()) this.#met(peer)
  }

  /** This node comes first, since a link that meets there passes no third machine. */
  get all(): readonly RendezvousPoint[] {
    const members = [...this.#members.values()].map(({ point }) => point)
    return [this.#deps.own(), this.outside, ...members].filter((one) => one !== undefined)
  }

  [Symbol.dispose](): void {
    this.#stopped.abort()
  }

  #met(peer: NodeId): void {
    const { peers } = this.#deps.fabric
    const view = peers.find((one) => one.peer === peer)
    const relay = RELAY.exec(view?.address ?? '')?.[1]
    const direct = peers.find((one) => one.peer === (relay ?? peer) && !one.isRelayed)
    const host = direct?.address.split('/')[2]
    if (direct === undefined || host === undefined || this.#members.has(direct.peer)) return
    if (relay !== undefined || (direct.isOutbound && isBehindRouter(host)))
      void this.#add(direct.peer, host)
  }

  /** Never rejects. */
  async #add(node: NodeId, host: string): Promise<void> {
    const { clock, logger, transport } = this.#deps
    const { signal } = this.#stopped
    const entry: { point?: RendezvousPoint } = {}
    this.#members.set(node, entry)
    while (this.#members.get(node) === entry && !signal.aborted) {
      try {
        const { port } = decodeAnswer(await transport.request(node, encodeRequest({ op: 'where' })))
        if (port > 0) entry.point = { node, host, port }
        return
      } catch (error) {
        logger.log('debug', 'a relay has not told its port', { node, error: String(error) })
      }
      await pause(ASK_AGAIN_MS, signal, clock)
    }
  }
}
