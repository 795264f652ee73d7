import type { NodeContext } from '@mycelium/component'
import type { EdgePath } from '@mycelium/gateway'
import { publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { certifyNodeKey, dialLinkRelay, type RendezvousPoint } from '@mycelium/rhizomorph'
import { rosterNews } from '../../core/edge-roster.ts'
import { UNKNOWN_NODE } from './describe.ts'
import { Tunnel } from './tunnel.ts'
import { type EdgeStatus, type FromEdge, fromEdge, NODE_KEYS, type ToEdge } from './wire.ts'

/** The first and the longest pause between attempts. Clients wait for it after a restart. */
const REDIAL_MS_MIN = 125
const REDIAL_MS_MAX = 1_000

export type UplinkDeps = Pick<NodeContext, 'clock' | 'logger' | 'membership' | 'seed'>

/** A node's connection to the edge. It dials out, and does so again until it is disposed of. */
export class Uplink implements AsyncDisposable {
  readonly #deps: UplinkDeps
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  /** A member is proven before its connection counts, so the membership does not yet list it. */
  readonly #proven = new Set<NodeId>()
  #tunnel: Tunnel<ToEdge, FromEdge> | undefined
  #path: EdgePath | undefined
  #roster: FromEdge['roster']
  /** What the edge has last said, while it is connected. */
  status: EdgeStatus | undefined
  /** Why it is not connected. */
  failure = 'it has not answered yet'

  constructor(deps: UplinkDeps, edge: RendezvousPoint) {
    this.#deps = deps
    const options = { signal: this.#stopped.signal }
    const note = (event: { readonly detail: { readonly node: NodeId } }): void =>
      void this.#proven.add(event.detail.node)
    deps.membership.addEventListener('member:proven', note, options)
    for (const type of ['member:proven', 'member:revoked', 'fact'] as const)
      deps.membership.addEventListener(type, () => this.#tellRoster(), options)
    this.#running = this.#run(edge)
  }

  /** Connects the virtual IPs of this node's gateway. */
  serve(path: EdgePath): void {
    this.#path = path
    path.isEnabled = true
    this.#connectPath()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort()
    this.#tunnel?.close(new Error('the edge is no longer used'))
    await this.#running
  }

  async #run(relay: RendezvousPoint): Promise<void> {
    const { clock, logger, membership, seed } = this.#deps
    const { signal } = this.#stopped
    const init = { credentials: certifyNodeKey(membership.node, seed), relay, signal }
    for (let pauseMs = REDIAL_MS_MIN; !signal.aborted; await pause(pauseMs, signal, clock)) {
      pauseMs = Math.min(2 * pauseMs, REDIAL_MS_MAX)
      try {
        const socket = await dialLinkRelay({ clock, trust: NODE_KEYS }, init)
        const tunnel = (this.#tunnel = new Tunnel(this.#tunnelDeps, socket))
        if (signal.aborted) socket.destroy()
        const { message } = await tunnel.ended
        this.failure = this.status ? message : UNKNOWN_NODE
      } catch (error) {
        const isTimeout = error instanceof Error && error.name === 'TimeoutError'
        this.failure = isTimeout ? 'it does not answer' : messageOf(error)
      }
      if (this.status) {
        logger.log('info', 'edge disconnected', { why: this.failure })
        pauseMs = REDIAL_MS_MIN
      }
      this.#tunnel = this.#roster = this.status = undefined
      this.#connectPath()
    }
  }

  get #tunnelDeps(): ConstructorParameters<typeof Tunnel<ToEdge, FromEdge>>[0] {
    return {
      clock: this.#deps.clock,
      schema: fromEdge,
      control: (message) => this.#take(message),
      frames: (frames) => this.#path?.receive(frames),
      tick: () => this.#path?.claim(),
    }
  }

  #take({ status, roster }: FromEdge): void {
    const isFirst = this.status === undefined
    this.status = status ?? this.status
    this.#roster = roster ?? this.#roster
    if (roster) this.#tellRoster()
    if (!status || !isFirst) return
    this.#deps.logger.log('info', 'edge connected', {})
    this.#connectPath()
  }

  #connectPath(): void {
    const [tunnel, { status }] = [this.#tunnel, this]
    if (tunnel === undefined || status === undefined) return this.#path?.connect(undefined)
    this.#path?.connect({
      ...status,
      send: (frames) => tunnel.send(frames),
      claim: (claims) =>
        tunnel.tell({ claims: claims.map(({ port, epoch }) => ({ port, epoch: `${epoch}` })) }),
    })
  }

  #tellRoster(): void {
    const { membership } = this.#deps
    if (this.#roster === undefined) return
    const { network, members } = membership.status()
    if (!network?.isAuthority) return
    const roster = rosterNews(this.#roster, {
      fullNodes: network.authorities,
      members: [...new Set([...members.map(({ node }) => node), ...this.#proven])],
      isRevoked: (node: NodeId) => membership.state?.isNodeRevoked(publicKeyOf(node)) === true,
    })
    if (roster) this.#tunnel?.tell({ roster })
  }
}
