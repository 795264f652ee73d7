/**
 * Foundations are the facts that a node needs before it can check a certificate: those that made
 * the signers authorities, back to the genesis nodes, and the network key rotations. They are
 * signed like all facts, so the peer can safely supply them to a node that missed them.
 */
import { FOUNDATION_FACTS_MAX } from '../constants.ts'
import { textOf } from '../wire.ts'
import { decodeEnvelope } from './envelope.ts'
import type { Fact } from './model.ts'

/** A valid fact on which others depend. */
export interface Foundation {
  readonly envelope: Uint8Array
  readonly fact: Fact
}

/**
 * Returns the foundations that a certificate or a fact depends on, dependencies first.
 *
 * @param signed - its envelope
 */
export function foundationsFor(
  signed: Uint8Array,
  all: readonly Foundation[],
): readonly Uint8Array[] {
  const added = new Map<string, Foundation>()
  for (const one of all) {
    const { statement } = one.fact
    if (statement.kind === 'authority-added') added.set(hexOf(statement.node), one)
  }
  const found = new Set<Foundation>()
  /** This is a post-order traversal. A cycle cannot count, but `seen` ends it anyway. */
  const seen = new Set<string>()
  const follow = (envelope: Uint8Array): void => {
    for (const { publicKey } of decodeEnvelope(envelope).signatures) {
      const key = hexOf(publicKey)
      if (seen.has(key)) continue
      seen.add(key)
      const one = added.get(key)
      if (one === undefined) continue
      follow(one.envelope)
      found.add(one)
    }
  }
  follow(signed)
  for (const one of all) {
    if (one.fact.statement.kind !== 'key-rotated') continue
    follow(one.envelope)
    found.add(one)
  }
  // Over the limit, omit the newest facts rather than those that everything depends on.
  return [...found].slice(0, FOUNDATION_FACTS_MAX).map(({ envelope }) => envelope)
}

const hexOf = (bytes: Uint8Array): string => textOf(bytes, 'hex')
