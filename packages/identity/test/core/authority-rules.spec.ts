import { describe, expect, it } from 'vitest'
import { OVERRULED_FACTS_MAX } from '../../src/constants.ts'
import type { Signer, Statement } from '../../src/core/model.ts'
import { bytesOf, DAY, NOW } from '../kit/documents.ts'
import {
  a,
  added,
  b,
  c,
  fact,
  g1,
  g2,
  isAuthority,
  isSpent,
  pair,
  paper,
  removal,
  spent,
  stateOf,
} from '../kit/paper-state.ts'

describe('authorities', () => {
  it('are initially the genesis nodes', () => {
    expect(stateOf(paper).authorities).toEqual([g1.publicKey])
    expect(stateOf(pair).authorities).toEqual(pair.genesis.genesisNodes)
  })

  it('need the network threshold of signatures, counting only authorities', () => {
    const statement: Statement = { kind: 'authority-added', node: a.publicKey }
    const alone = fact({ issuer: g1, number: 1, statement }, pair)
    const padded = fact({ issuer: g1, number: 1, statement, coSigners: [b, c] }, pair)
    const enough = fact({ issuer: g1, number: 1, statement, coSigners: [g2] }, pair)
    const state = stateOf(pair)
    expect(state.add(alone, NOW).verdict).toBe('held')
    expect(state.add(padded, NOW).verdict).toBe('held')
    expect(isAuthority(state, a)).toBe(false)
    expect(state.add(enough, NOW).verdict).toBe('added')
    expect(isAuthority(state, a)).toBe(true)
  })

  it('cannot issue after removal, but what they issued earlier stays valid', () => {
    const state = stateOf(paper, { facts: [added(g1, 1, a), added(g1, 2, b)] })
    const before = fact({ issuer: a, number: 1, statement: spent(1) })
    const after = fact({ issuer: a, number: 2, statement: spent(2) })
    state.add(before, NOW)
    state.add(after, NOW)
    expect([isSpent(state, 1), isSpent(state, 2)]).toEqual([true, true])
    state.add(fact({ issuer: b, number: 1, statement: removal(a, 1) }), NOW)
    expect([isSpent(state, 1), isSpent(state, 2)]).toEqual([true, false])
    expect([isAuthority(state, a), isAuthority(state, b)]).toEqual([false, true])
    expect(state.add(added(g1, 3, a), NOW).verdict).toBe('added')
    expect(isAuthority(state, a), 'a removed one never comes back').toBe(false)
  })

  it('are void if added by a removed authority after its last valid number', () => {
    const facts = [added(g1, 1, a), added(a, 2, b), added(b, 1, c)]
    const state = stateOf(paper, { facts })
    expect(isAuthority(state, c)).toBe(true)
    state.add(fact({ issuer: g1, number: 2, statement: removal(a, 1) }), NOW)
    expect([a, b, c].map((one) => isAuthority(state, one))).toEqual([false, false, false])
  })

  it('keep working without the genesis node', () => {
    const state = stateOf(paper, { facts: [added(g1, 1, a)] })
    const verdict = state.add(fact({ issuer: a, number: 1, statement: removal(g1, 1) }), NOW)
    expect(verdict.verdict).toBe('added')
    expect(state.authorities).toEqual([a.publicKey])
    expect(state.add(added(a, 2, b), NOW).verdict).toBe('added')
    expect(isAuthority(state, b)).toBe(true)
  })

  it('can remove themselves', () => {
    const state = stateOf(paper, { facts: [added(g1, 1, a)] })
    state.add(fact({ issuer: a, number: 1, statement: removal(a, 1) }), NOW)
    expect(isAuthority(state, a)).toBe(false)
  })

  it('cannot issue a removal that would void their own authority', () => {
    const state = stateOf(paper, { facts: [added(g1, 1, a)] })
    const absurd = [
      fact({ issuer: a, number: 1, statement: removal(g1, 0) }),
      fact({ issuer: a, number: 2, statement: removal(a, 1) }),
    ]
    for (const envelope of absurd) expect(state.add(envelope, NOW).verdict).toBe('overruled')
    expect(state.authorities).toHaveLength(2)
  })

  it('that remove each other: the senior one remains', () => {
    const facts = [added(g1, 1, a)]
    const mutual = [
      fact({ issuer: g1, number: 2, statement: removal(a, 0) }),
      fact({ issuer: a, number: 1, statement: removal(g1, 1) }),
    ]
    for (const order of [mutual, mutual.toReversed()]) {
      const state = stateOf(paper, { facts })
      for (const envelope of order) state.add(envelope, NOW)
      expect(state.authorities).toEqual([g1.publicKey])
    }
  })

  it('added by a backdated fact from a stolen, removed key do not count', () => {
    const state = stateOf(paper, { facts: [added(g1, 1, a)] })
    state.add(fact({ issuer: g1, number: 2, statement: removal(a, 0) }), NOW + 100)
    const forged = fact({
      issuer: a,
      number: 1,
      at: NOW,
      statement: { kind: 'authority-added', node: b.publicKey },
    })
    expect(state.add(forged, NOW + 200).verdict).toBe('overruled')
    expect(isAuthority(state, b)).toBe(false)
  })

  it('once removed do not count as co-signers of facts dated later', () => {
    const add = (at: number, node: Signer, number: number): Uint8Array =>
      fact(
        {
          issuer: g1,
          number,
          at,
          statement: { kind: 'authority-added', node: node.publicKey },
          coSigners: [g2],
        },
        pair,
      )
    const remove = fact(
      { issuer: g1, number: 3, at: NOW + 50, statement: removal(g2, 0), coSigners: [a] },
      pair,
    )
    const state = stateOf(pair, { facts: [add(NOW, a, 1), add(NOW + 50, b, 2), remove] })
    expect(isAuthority(state, g2)).toBe(false)
    expect([isAuthority(state, a), isAuthority(state, b)]).toEqual([true, true])
    expect(state.add(add(NOW + 51, c, 4), NOW + 60).verdict).toBe('overruled')
  })
})

describe('overruled facts', () => {
  const remove = (issuer: Signer, number: number, node: Signer, lastNumber: number): Uint8Array =>
    fact({ issuer, number, statement: removal(node, lastNumber) })

  it('apply once the overruling authority is removed, also on nodes that joined since', () => {
    const before = stateOf(paper, { facts: [added(g1, 1, a), added(g1, 2, b), added(g1, 3, c)] })
    before.add(remove(a, 1, c, 0), NOW)
    expect(isAuthority(before, c)).toBe(false)
    before.add(remove(b, 1, a, 0), NOW)
    expect([isAuthority(before, a), isAuthority(before, c)]).toEqual([false, true])
    const joined = stateOf(paper, { facts: before.facts() })
    for (const state of [before, joined]) {
      state.add(remove(g1, 4, b, 0), NOW)
      expect([a, b, c].map((one) => isAuthority(state, one))).toEqual([true, false, false])
    }
  })

  it('are still kept if they are revocations, so a stolen key cannot erase them', () => {
    const revoked = fact({
      issuer: a,
      number: 1,
      statement: { kind: 'node-revoked', node: c.publicKey, reason: 'compromised' },
    })
    const before = stateOf(paper, { facts: [added(g1, 1, a), added(g1, 2, b), revoked] })
    before.add(remove(b, 1, a, 0), NOW)
    expect(before.isNodeRevoked(c.publicKey)).toBe(false)
    const joined = stateOf(paper, { facts: before.facts() })
    for (const state of [before, joined]) {
      const verdict = state.add(remove(g1, 3, b, 0), NOW)
      expect(verdict).toEqual({ verdict: 'added', released: [revoked] })
      expect(state.isNodeRevoked(c.publicKey)).toBe(true)
    }
  })

  it('are synced to other members, so that all derive the same authorities', () => {
    const facts = [
      remove(g1, 9, b, 0),
      added(g1, 2, b),
      added(b, 1, g2),
      fact({ issuer: g1, number: 9, at: NOW + 6, statement: removal(a, 0), coSigners: [g2] }),
      remove(g2, 1, g1, 2),
    ]
    const [one, other] = [stateOf(paper), stateOf(paper, { facts })]
    for (const envelope of other.missing(one.vector(), 99_999)) one.add(envelope, NOW)
    expect(one.authorities).toEqual(other.authorities)
    expect(one.vector()).toEqual(other.vector())
  })

  it('are kept up to a limit, so a removed authority cannot exhaust memory', () => {
    const late = Array.from({ length: OVERRULED_FACTS_MAX + 1 }, (_, index) =>
      added(a, index + 1, b),
    )
    const removed = [added(g1, 1, a), remove(g1, 2, a, 0)]
    const full = stateOf(paper, {
      facts: [...removed, ...late.slice(1)],
      areFactsVerified: true,
    })
    expect([full.factCount, full.heldCount]).toEqual([2 + OVERRULED_FACTS_MAX, 0])
    const ordinary = fact({ issuer: a, number: 9_999, statement: spent(1) })
    expect(full.add(ordinary, NOW).verdict).toBe('held')
    expect(stateOf(paper, { facts: removed }).add(ordinary, NOW).verdict).toBe('overruled')
    const beyond = stateOf(paper, { facts: [...removed, ...late], areFactsVerified: true })
    expect([beyond.factCount, beyond.heldCount]).toEqual([2 + OVERRULED_FACTS_MAX, 1])
    expect(beyond.add(added(g1, 3, c), NOW).verdict).toBe('added')
  })

  it('are not among the facts that support a certificate', () => {
    const facts = [added(g1, 1, a), added(g1, 2, b), remove(g1, 3, a, 0), added(a, 1, b)]
    const state = stateOf(paper, { facts })
    expect(state.factCount).toBe(4)
    expect(state.foundations.map(({ envelope }) => envelope)).toEqual(facts.slice(0, 2))
  })
})

describe('an issuer that signs two different facts with one sequence number', () => {
  it('has its restricting facts applied and its permitting facts ignored', () => {
    const one = added(g1, 1, a)
    const other = fact({ issuer: g1, number: 1, statement: { ...removal(b, 0) } })
    const state = stateOf(paper, { facts: [added(g1, 2, b)] })
    state.add(one, NOW)
    expect(isAuthority(state, a)).toBe(true)
    expect(state.add(other, NOW).verdict).toBe('added')
    expect([isAuthority(state, a), isAuthority(state, b)]).toEqual([false, false])
    expect(state.facts()).toEqual(expect.arrayContaining([one, other]))
  })

  it.each([
    ['a token', fact({ issuer: g1, number: 1, statement: spent(1) })],
    ['another admission', added(g1, 1, b)],
  ])('cannot void an earlier admission with %s, before or after its removal', (_, forged) => {
    const admitted = added(g1, 1, a)
    const removed = fact({ issuer: a, number: 1, statement: removal(g1, 1) })
    for (const facts of [[admitted], [admitted, removed]]) {
      const state = stateOf(paper, { facts })
      expect(state.add(forged, NOW + DAY).verdict).toBe('refused')
      state.add(removed, NOW + DAY)
      expect(state.authorities).toEqual([a.publicKey])
      expect(stateOf(paper, { facts: state.facts() }).authorities).toEqual([a.publicKey])
    }
  })

  it('has neither of two conflicting isolation key rotations applied', () => {
    const rotated = (fill: number): Uint8Array =>
      fact({
        issuer: g1,
        number: 1,
        statement: {
          kind: 'isolation-rotated',
          isolationHash: bytesOf(32, fill),
          overlapUntil: NOW + DAY,
        },
      })
    const state = stateOf(paper)
    state.add(rotated(8), NOW)
    expect(state.isolationHashes(NOW)[0]).toEqual(bytesOf(32, 8))
    state.add(rotated(9), NOW)
    expect(state.isolationHashes(NOW)).toEqual([paper.genesis.isolationHash])
  })

  it('is detected by members that each received one of the two facts', () => {
    const [one, other] = [stateOf(paper), stateOf(paper)]
    one.add(fact({ issuer: g1, number: 1, statement: spent(1) }), NOW)
    other.add(fact({ issuer: g1, number: 1, statement: spent(2) }), NOW)
    for (const envelope of one.missing(other.vector(), 99_999)) other.add(envelope, NOW)
    for (const envelope of other.missing(one.vector(), 99_999)) one.add(envelope, NOW)
    for (const state of [one, other]) {
      expect([isSpent(state, 1), isSpent(state, 2)]).toEqual([true, true])
    }
    expect(other.vector()).toEqual(one.vector())
    expect(one.missing(other.vector(), 99_999)).toEqual([])
  })
})
