/**
 * The book: the newest entry of each node, and what is claimed about it. Rows of one node are
 * totally ordered and the highest is kept, so merging is commutative, associative and idempotent.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Entry } from './entry.ts'
import { PARTS, type Report } from './gossip-model.ts'
import { hashOf, mix } from './hash.ts'

/**
 * What is claimed about an entry, in ascending order. An `unconfirmed` entry is never passed on,
 * because no member that this node can reach vouches for it.
 */
const CLAIMS = ['unconfirmed', 'alive', 'away'] as const
export type Claim = (typeof CLAIMS)[number]

export interface Row {
  readonly entry: Entry
  readonly claim: Claim
  /** When the claim was first made, on the local clock. */
  readonly since: MonotonicMs
  /** The hash of the node's id, which places it in a part and on the rings. */
  readonly key: number
}

type Ranked = Pick<Entry, 'version' | 'bytes'>

/** Compares two entries of a node. The bytes decide if it has signed one version twice. */
export function compareEntries(one: Ranked, other: Ranked): number {
  if (one.version !== other.version) return one.version - other.version
  const at = one.bytes.findIndex((byte, index) => byte !== other.bytes[index])
  if (at < 0) return one.bytes.length - other.bytes.length
  return (one.bytes[at] ?? 0) - (other.bytes[at] ?? -1)
}

/** Returns a positive number if the entry and claim supersede the row, and 0 if they equal it. */
export function compareToRow(entry: Ranked, claim: Claim, row: Row): number {
  return compareEntries(entry, row.entry) || CLAIMS.indexOf(claim) - CLAIMS.indexOf(row.claim)
}

export function claimOf({ awayMs }: Report): Claim {
  return awayMs === undefined ? 'alive' : 'away'
}

export function reportOf({ entry, claim, since }: Row, now: MonotonicMs): Report {
  const { node, version, bytes } = entry
  return { node, version, bytes, ...(claim === 'away' && { awayMs: Math.floor(now - since) }) }
}

export class Book {
  readonly #rows = new Map<NodeId, Row>()
  /** The hash of a part is the sum of the hashes of its rows, so it is updated in constant time. */
  readonly #hashes = new Uint32Array(PARTS)

  get size(): number {
    return this.#rows.size
  }

  get hashes(): readonly number[] {
    return [...this.#hashes]
  }

  rows(): IterableIterator<Row> {
    return this.#rows.values()
  }

  get(node: NodeId): Row | undefined {
    return this.#rows.get(node)
  }

  set(entry: Entry, claim: Claim, since: MonotonicMs): Row {
    const old = this.#rows.get(entry.node)
    const row = { entry, claim, since, key: old?.key ?? hashOf(entry.node) }
    if (old !== undefined) this.#count(old, -1)
    this.#rows.set(entry.node, row)
    this.#count(row, 1)
    return row
  }

  delete(node: NodeId): void {
    const row = this.#rows.get(node)
    if (row !== undefined) this.#count(row, -1)
    this.#rows.delete(node)
  }

  /** Returns the confirmed rows of each of these parts. */
  rowsOf(parts: readonly number[]): ReadonlyMap<number, readonly Row[]> {
    const found = new Map(parts.map((part) => [part, [] as Row[]]))
    if (parts.length === 0) return found
    for (const row of this.#rows.values()) {
      if (row.claim !== 'unconfirmed') found.get(row.key % PARTS)?.push(row)
    }
    return found
  }

  /** Returns the oldest row of a node that is not alive, which is the first to make room. */
  oldestUnreachable(): Row | undefined {
    let oldest: Row | undefined
    for (const row of this.#rows.values()) {
      if (row.claim === 'alive') continue
      if (oldest === undefined || row.entry.version < oldest.entry.version) oldest = row
    }
    return oldest
  }

  #count({ entry, claim, key }: Row, sign: 1 | -1): void {
    if (claim === 'unconfirmed') return
    const hash = mix(hashOf(entry.bytes), CLAIMS.indexOf(claim))
    this.#hashes[key % PARTS] = (this.#hashes[key % PARTS] ?? 0) + sign * hash
  }
}
