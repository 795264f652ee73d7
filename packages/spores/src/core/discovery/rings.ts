/**
 * Chooses a node's neighbours. All live nodes are placed on four rings, each in a different
 * pseudo-random order, and a node is linked to the next one on each. Unlike links that are drawn
 * at random, this leaves no node unwatched and the graph always connected, and it needs no
 * reshuffling while nothing changes. The idea is that of Rapid (Suresh et al., USENIX ATC 2018).
 */
import type { NodeId } from '@mycelium/interface'
import type { Row } from './book.ts'
import { hashOf, mix } from './hash.ts'

export const RINGS = 4
/** The maximum number of unreachable nodes that one node dials in a partial mesh. */
const RETRIED_MAX = 4
/** The maximum number of hubs that a node links to. A group has at most 7 voters. */
const HUBS_MAX = 8

export interface Neighbours {
  /** The next live node on each ring. This node watches them for failure. */
  readonly successors: readonly NodeId[]
  /** The previous live node on each ring. They watch this node. */
  readonly predecessors: readonly NodeId[]
  /** The unreachable nodes before the successor on the first ring. Dialling them heals a split. */
  readonly retried: readonly NodeId[]
  /** The live nodes that ask for a link from everyone. */
  readonly hubs: readonly NodeId[]
  /** The number of live nodes, including this one. */
  readonly aliveCount: number
}

export function neighboursOf(self: NodeId, rows: Iterable<Row>): Neighbours {
  const others = [...rows].filter(({ entry }) => entry.node !== self)
  const alive = others.filter(({ claim }) => claim === 'alive')
  const own = hashOf(self)
  const distance = ({ key }: Row, ring: number): number => (mix(key, ring) - mix(own, ring)) >>> 0
  const successors = new Set<NodeId>()
  const predecessors = new Set<NodeId>()
  let firstGap = Infinity
  for (let ring = 0; ring < RINGS; ring++) {
    let [least, most] = [Infinity, -1]
    let next: Row | undefined
    let previous: Row | undefined
    for (const row of alive) {
      const ahead = distance(row, ring)
      if (ahead < least) [least, next] = [ahead, row]
      if (ahead > most) [most, previous] = [ahead, row]
    }
    if (next !== undefined) successors.add(next.entry.node)
    if (previous !== undefined) predecessors.add(previous.entry.node)
    if (ring === 0) firstGap = least
  }
  const retried = others
    .filter((row) => row.claim !== 'alive' && distance(row, 0) < firstGap)
    .sort((one, other) => distance(one, 0) - distance(other, 0))
    .slice(0, RETRIED_MAX)
    .map(({ entry }) => entry.node)
  const hubs = alive.filter(({ entry }) => entry.isHub === true).map(({ entry }) => entry.node)
  return {
    successors: [...successors],
    predecessors: [...predecessors],
    retried,
    hubs: hubs.sort().slice(0, HUBS_MAX),
    aliveCount: alive.length + 1,
  }
}
