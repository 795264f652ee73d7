/** A Merkle tree over the entries of a height, so each can be proven without the others. */
import type { Crypto } from '@mycelium/identity/core'
import { HASH, type Hash } from '../wire.ts'

/** The hash of a missing sibling, and the root of an empty tree. */
const NOTHING = new Uint8Array(32)

/**
 * Hashes an inner node. Its input starts with a 1, which no entry does, since entries are lists.
 */
function parentOf(crypto: Crypto, left: Uint8Array, right: Uint8Array): Uint8Array {
  const both = new Uint8Array(65)
  both[0] = 1
  both.set(left, 1)
  both.set(right, 33)
  return crypto.sha256(both)
}

export interface Tree {
  readonly root: Hash
  /** Returns the siblings on a leaf's path, from the bottom up. */
  pathOf(index: number): Uint8Array[]
}

export function treeOf(crypto: Crypto, leaves: readonly Hash[]): Tree {
  const levels: Uint8Array[][] = []
  let level = leaves.map((leaf) => HASH.write(leaf) as Uint8Array)
  while (level.length > 1) {
    const below = level
    levels.push(below)
    level = []
    for (let at = 0; at < below.length; at += 2) {
      level.push(parentOf(crypto, below[at] ?? NOTHING, below[at + 1] ?? NOTHING))
    }
  }
  return {
    root: HASH.read(level[0] ?? NOTHING),
    pathOf: (index) => levels.map((hashes, depth) => hashes[(index >> depth) ^ 1] ?? NOTHING),
  }
}

export function rootOf(
  crypto: Crypto,
  leaf: Uint8Array,
  index: number,
  path: readonly Uint8Array[],
): Hash {
  const climb = (hash: Uint8Array, sibling: Uint8Array, depth: number): Uint8Array =>
    (index >> depth) & 1 ? parentOf(crypto, sibling, hash) : parentOf(crypto, hash, sibling)
  return HASH.read(path.reduce(climb, leaf))
}
