import type { NodeContext } from '@mycelium/component'
import type { EdgePath } from '@mycelium/gateway'
import { TokenBucket } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import {
  certifyNodeKey,
  dialLinkRelay,
  PeerKeyError,
  type RendezvousPoint,
} from '@mycelium/rhizomorph'
import { OTHER_KEY, UNKNOWN_NODE } from './describe.ts'
import { RosterReporter, type RosterReporterDeps } from './roster-reporter.ts'
import { CONTROL_LIMIT, Tunnel } from './tunnel.ts'
import { type EdgeStatus, type FromEdge, fromEdge, NODE_KEYS, type ToEdge } from './wire.ts'

/** The first and the longest pause between attempts. Clients wait for it after a restart. */
const REDIAL_MS_MIN = 125
const REDIAL_MS_MAX = 1_000

export type UplinkDeps = RosterReporterDeps & Pick<NodeContext, 'logger' | 'seed'>

function failureOf(error: unknown): string {
  if (error instanceof PeerKeyError) return OTHER_KEY
  const isTimeout = error instanceof Error && error.name === 'TimeoutError'
  return isTimeout ? 'it does not answer' : messageOf(error)
}

/** A node's connection to the edge. It dials out, and does so again until it is disposed of. */
export class Uplink implements AsyncDisposable {
  readonly #deps: UplinkDeps
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  /** The edge gets no new budget by closing the connection. */
  readonly #budget = new TokenBucket(CONTROL_LIMIT)
  #tunnel: Tunnel<ToEdge, FromEdge> | undefined
  #path: EdgePath | undefined
  readonly roster: RosterReporter
  /** What the edge has last said, while it is connected. */
  status: EdgeStatus | undefined
  /** Why it is not connected. */
  failure = 'it has not answered yet'

  constructor(deps: UplinkDeps, edge: RendezvousPoint) {
    this.#deps = deps
    const tell = (message: ToEdge): void => this.#tunnel?.tell(message)
    this.roster = new RosterReporter(deps, tell, this.#stopped.signal)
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
        this.failure = failureOf(error)
      }
      if (this.status) {
        logger.log('info', 'edge disconnected', { why: this.failure })
        pauseMs = REDIAL_MS_MIN
      }
      this.#tunnel = this.status = undefined
      this.roster.take(undefined)
      this.#connectPath()
    }
  }

  get #tunnelDeps(): ConstructorParameters<typeof Tunnel<ToEdge, FromEdge>>[0] {
    return {
      clock: this.#deps.clock,
      schema: fromEdge,
      budget: this.#budget,
      control: (message) => this.#take(message),
      frames: (frames) => this.#path?.receive(frames),
      tick: () => {
        this.#path?.claim()
        this.roster.report()
      },
    }
  }

  #take({ status, roster }: FromEdge): void {
    const isFirst = this.status === undefined
    this.status = status ?? this.status
    if (roster) this.roster.take(roster)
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
}
