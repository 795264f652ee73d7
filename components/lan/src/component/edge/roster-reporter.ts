import type { NodeContext, SharedState } from '@mycelium/component'
import { isRevoked } from '@mycelium/identity'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { GATEWAY_SERVICE } from '../../constants.ts'
import { type NodeList, ROSTER_NODES_MAX, rosterNews } from '../../core/edge-roster.ts'
import type { FromEdge, ToEdge } from './wire.ts'

/** How long a node waits after its start for the members to connect, before it lists them. */
export const SETTLE_MS = 30_000

export type RosterReporterDeps = Pick<
  NodeContext & SharedState,
  'clock' | 'membership' | 'directory'
>

/** Keeps the edge's roster equal to the members, while this node is a full node. */
export class RosterReporter {
  readonly #deps: RosterReporterDeps
  readonly #tell: (message: ToEdge) => void
  readonly #settledAt: MonotonicMs
  /** The members that have connected since the start, or since the last compromise. */
  readonly #proven: Set<NodeId>
  /** A gateway stays one, because its offer can lapse while it holds a virtual IP. */
  readonly #gateways = new Set<NodeId>()
  #roster: FromEdge['roster']
  /** The list that was last sent on this connection. */
  #told = ''

  constructor(deps: RosterReporterDeps, tell: (message: ToEdge) => void, signal: AbortSignal) {
    const { clock, membership } = (this.#deps = deps)
    this.#tell = tell
    this.#settledAt = clock.now() + SETTLE_MS
    this.#proven = new Set(membership.status().members.map(({ node }) => node))
    const options = { signal }
    membership.addEventListener(
      'member:proven',
      ({ detail }) => this.#proven.add(detail.node),
      options,
    )
    // That node may have signed any certificate. Members with a valid one stay connected.
    membership.addEventListener(
      'member:revoked',
      ({ detail }) => detail.reason === 'compromised' && this.#proven.clear(),
      options,
    )
    for (const type of ['member:proven', 'member:revoked', 'fact'] as const)
      membership.addEventListener(type, () => this.report(), options)
  }

  /** The nodes that the edge admits, or takes for full nodes, although no full node says so. */
  get unknown(): NodeId[] {
    const list = this.#ownList()
    if (list === undefined || this.#roster === undefined || !this.#isSettled) return []
    const { fullNodes, members, unlisted = members } = this.#roster
    const strangers = new Set(unlisted).difference(new Set([...list.members, ...list.fullNodes]))
    return [...new Set(fullNodes).difference(new Set(list.fullNodes)).union(strangers)]
  }

  /** Takes the edge's roster, or undefined when the connection has ended. */
  take(roster: FromEdge['roster']): void {
    this.#roster = roster
    if (roster === undefined) this.#told = ''
    this.report()
  }

  /** Tells the edge what has changed. No event announces a new gateway, so call it regularly. */
  report(): void {
    const list = this.#roster && this.#ownList()
    if (list === undefined || this.#roster === undefined) return
    const roster = rosterNews(this.#roster, {
      ...list,
      isRevoked: (one) => isRevoked(this.#deps.membership, one),
    })
    if (roster) this.#tell({ roster })
    const text = JSON.stringify(list)
    if (text === this.#told || !this.#isSettled) return
    this.#told = text
    this.#tell({ list })
  }

  get #isSettled(): boolean {
    return this.#deps.clock.now() >= this.#settledAt
  }

  #ownList(): NodeList | undefined {
    const { membership, directory } = this.#deps
    const { network, members } = membership.status()
    if (!network?.isAuthority) return undefined
    for (const { node } of directory.offersOf(GATEWAY_SERVICE)) this.#gateways.add(node)
    const listOf = (nodes: Iterable<NodeId>): NodeId[] =>
      [...new Set(nodes)]
        .filter((node) => !isRevoked(this.#deps.membership, node))
        .slice(-ROSTER_NODES_MAX)
    return {
      fullNodes: listOf(network.authorities),
      members: listOf([...this.#proven, ...members.map(({ node }) => node)]),
      gateways: listOf(this.#gateways),
    }
  }
}
