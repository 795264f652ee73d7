/**
 * Computes the authorities from a set of facts. The result does not depend on their order.
 *
 * - Genesis nodes are authorities. A fact counts if its issuer and all its signers are authorities,
 *   and it has enough signatures: the network's threshold for facts about authorities, otherwise
 *   one.
 * - `authority-removed` permanently removes a key. Its facts up to `lastNumber` still count, and
 *   later ones do not. Of several removals, the lowest number applies.
 * - A removed authority does not count as a co-signer of anything dated after its removal.
 * - If an issuer equivocates (two different facts with one number), an `authority-added` among them
 *   does not count, but an `authority-removed` does. Facts that expire are exempt.
 *   A member refuses the second fact if it comes late: see `facts-state.ts`.
 * - Removals can form cycles, as when two authorities remove each other. Facts that count
 *   regardless are settled first. Of the others, a removal that undermines its own issuer's
 *   authority does not count. Then the most senior issuer's removal counts, those that would
 *   undermine it do not, and so on. Genesis nodes are senior to others, then lower keys to higher
 *   ones. Only the 16 most senior removals in cycles are considered.
 *
 * Facts that do not count still affect the result: an overruled removal can leave others undecided,
 * and it counts again once whoever overruled it is removed. Members that exchanged only the facts
 * that count would therefore disagree. Instead they keep and exchange every fact that would count
 * if nothing were removed. That set only grows, and it alone determines the authorities.
 *
 * "Counts unless something that counts forbids it" is a logic program with negation. This file
 * computes its well-founded model by the alternating fixpoint (Van Gelder, Ross, Schlipf: "The
 * Well-Founded Semantics for General Logic Programs", Journal of the ACM 38(3), 1991).
 */
import { CYCLIC_REMOVALS_MAX } from '../constants.ts'
import { textOf } from '../wire.ts'
import { isCoSigned } from './facts.ts'
import type { Fact, UnixSeconds } from './model.ts'

/** A fact whose signatures are valid. Keys are in hex. */
export interface SignedFact {
  /** The SHA-256 of its envelope, in hex. */
  readonly id: string
  readonly fact: Fact
  readonly issuer: string
  readonly signers: readonly string[]
  /** The SHA-256 of its body, in hex. */
  readonly hash: string
}

export interface AuthorityInit {
  /** The public keys of the genesis nodes, in hex. */
  readonly genesisNodes: readonly string[]
  readonly threshold: number
  /** True if a quorum decided the facts, so that their issuer cannot undo one by equivocating. */
  readonly areDecided?: boolean
}

/** The result of {@link evaluateAuthorities}. */
export interface Authorities<T extends SignedFact> {
  /** All current and former authorities. The current ones are those not in `removed`. */
  readonly all: ReadonlySet<string>
  /** The removed authorities. Their facts with a number above `lastNumber` do not count. */
  readonly removed: ReadonlyMap<string, Removal>
  /** The given facts that count. */
  readonly counting: ReadonlySet<T>
  /** Evidence of equivocation: one envelope per distinct body in the slots of counting facts. */
  readonly evidence: ReadonlySet<T>
  /** The facts that would count if no removal applied, and their evidence. */
  readonly possible: ReadonlySet<T>
  /** Everyone who would be an authority if no removal applied. Other issuers can be ignored. */
  readonly candidates: ReadonlySet<string>
}

export interface Removal {
  readonly lastNumber: number
  readonly at: UnixSeconds
}

/** Returns a fact's slot: its issuer and number. */
export const slotOf = ({ issuer, fact }: SignedFact): string => `${issuer}:${fact.number}`

/** Returns true if a fact never expires. Only such facts are evidence of equivocation. */
export const isPermanent = ({ fact }: SignedFact): boolean => fact.expiresAt === undefined

/**
 * Computes the authorities, in time proportional to the number of facts times the depth of their
 * dependencies.
 *
 * @param facts - the facts about authorities, and non-expiring facts that share a slot with one
 */
export function evaluateAuthorities<T extends SignedFact>(
  facts: readonly T[],
  init: AuthorityInit,
): Authorities<T> {
  const program = new Program(facts, init)
  const nothing: ReadonlySet<T> = new Set()
  const possible = program.derive(nothing, { tried: nothing, barred: nothing })
  // The choices made for cyclic removals, which count only if they do not count.
  const choice = { tried: new Set<T>(), barred: new Set<T>() }
  for (;;) {
    const { most, least } = wellFounded(program, choice)
    const undecided = [...most.facts]
      .filter((fact) => isRemoval(fact) && !least.facts.has(fact) && !choice.tried.has(fact))
      .toSorted((one, other) => program.compareSeniority(one, other))
    const [senior] = undecided
    if (senior === undefined) {
      const removed = removalsOf([...least.facts, ...choice.tried])
      const { authorities: all, facts: counting } = least
      return {
        all,
        removed,
        counting,
        evidence: program.evidenceFor(counting),
        possible: new Set([...possible.facts, ...program.evidenceFor(possible.facts)]),
        candidates: possible.authorities,
      }
    }
    const absurd = [
      ...undecided.slice(CYCLIC_REMOVALS_MAX),
      ...undecided
        .slice(0, CYCLIC_REMOVALS_MAX)
        .filter((fact) => !isTenable(program, choice, fact)),
    ]
    // Barring these may settle some of the others.
    if (absurd.length > 0) for (const fact of absurd) choice.barred.add(fact)
    else choice.tried.add(senior)
  }
}

/** Returns true if a removal and those chosen before it can still count once they all apply. */
function isTenable<T extends SignedFact>(
  program: Program<T>,
  { tried, barred }: Choice<T>,
  fact: T,
): boolean {
  const all = new Set([...tried, fact])
  const { most } = wellFounded(program, { tried: all, barred })
  return [...all].every((one) => most.facts.has(one))
}

interface Choice<T> {
  /** Removals that are assumed to apply. They must still be derivable from the rest. */
  readonly tried: ReadonlySet<T>
  /** Removals that do not count. */
  readonly barred: ReadonlySet<T>
}

/** Returns what certainly counts (`least`) and what might (`most`). They differ only in cycles. */
function wellFounded<T extends SignedFact>(
  program: Program<T>,
  choice: Choice<T>,
): { readonly most: Derived<T>; readonly least: Derived<T> } {
  let most = program.derive(new Set(), choice)
  let least = program.derive(most.facts, choice)
  for (;;) {
    const [mostSize, leastSize] = [most.facts.size, least.facts.size]
    most = program.derive(least.facts, choice)
    least = program.derive(most.facts, choice)
    if (most.facts.size === mostSize && least.facts.size === leastSize) return { most, least }
  }
}

/** Encodes a key, hash or id as hex, for use in sets and maps. */
export const hexOf = (bytes: Uint8Array): string => textOf(bytes, 'hex')

const isRemoval = ({ fact }: SignedFact): boolean => fact.statement.kind === 'authority-removed'

function removalsOf(facts: Iterable<SignedFact>): ReadonlyMap<string, Removal> {
  const removals = new Map<string, Removal>()
  for (const { fact } of facts) {
    const { statement, at } = fact
    if (statement.kind !== 'authority-removed') continue
    const node = hexOf(statement.node)
    const before = removals.get(node)
    removals.set(node, {
      lastNumber: Math.min(before?.lastNumber ?? Infinity, statement.lastNumber),
      at: Math.min(before?.at ?? Infinity, at),
    })
  }
  return removals
}

/** Returns the slots that hold non-expiring facts with different bodies. */
export function conflictsOf(facts: Iterable<SignedFact>): ReadonlySet<string> {
  const hashes = new Map<string, string>()
  const conflicts = new Set<string>()
  for (const fact of facts) {
    if (!isPermanent(fact)) continue
    const slot = slotOf(fact)
    if ((hashes.get(slot) ?? fact.hash) !== fact.hash) conflicts.add(slot)
    hashes.set(slot, fact.hash)
  }
  return conflicts
}

interface Derived<T> {
  readonly authorities: ReadonlySet<string>
  readonly facts: ReadonlySet<T>
}

class Program<T extends SignedFact> {
  readonly #init: AuthorityInit
  readonly #genesisNodes: ReadonlySet<string>
  readonly #bySigner = new Map<string, T[]>()
  /** The slots in which an issuer equivocated, whether or not the facts have enough signatures. */
  readonly #disputed = new Map<string, T[]>()

  constructor(facts: readonly T[], init: AuthorityInit) {
    this.#init = init
    this.#genesisNodes = new Set(init.genesisNodes)
    for (const fact of facts) {
      for (const signer of fact.signers) {
        const signed = this.#bySigner.get(signer)
        if (signed === undefined) this.#bySigner.set(signer, [fact])
        else signed.push(fact)
      }
    }
    if (init.areDecided) return
    for (const slot of conflictsOf(facts)) this.#disputed.set(slot, [])
    for (const fact of facts) this.#disputed.get(slotOf(fact))?.push(fact)
  }

  /**
   * Derives authorities and facts from the genesis, given that the assumed and tried removals
   * apply. The more is assumed, the less is derived.
   */
  derive(assumed: ReadonlySet<T>, { tried, barred }: Choice<T>): Derived<T> {
    const removals = removalsOf([...assumed, ...tried])
    const authorities = new Set(this.#genesisNodes)
    const facts = new Set<T>()
    const fresh = [...this.#genesisNodes]
    for (let key = fresh.pop(); key !== undefined; key = fresh.pop()) {
      for (const signed of this.#bySigner.get(key) ?? []) {
        if (facts.has(signed) || barred.has(signed)) continue
        if (!this.#counts(signed, authorities, removals)) continue
        facts.add(signed)
        const { statement } = signed.fact
        if (statement.kind !== 'authority-added' || this.#disputed.has(slotOf(signed))) continue
        const node = hexOf(statement.node)
        if (authorities.has(node)) continue
        authorities.add(node)
        fresh.push(node)
      }
    }
    return { authorities, facts }
  }

  #counts(
    { fact, issuer, signers }: T,
    authorities: ReadonlySet<string>,
    removals: ReadonlyMap<string, Removal>,
  ): boolean {
    if (fact.number > (removals.get(issuer)?.lastNumber ?? Infinity)) return false
    if (!signers.every((signer) => authorities.has(signer))) return false
    if (!isCoSigned(fact.statement)) return true
    const counted = signers.filter(
      (signer) => signer === issuer || fact.at <= (removals.get(signer)?.at ?? Infinity),
    )
    return counted.length >= this.#init.threshold
  }

  /** Returns one envelope per distinct body in the disputed slots of these facts. */
  evidenceFor(facts: ReadonlySet<T>): ReadonlySet<T> {
    const evidence = [...this.#disputed.values()].flatMap((disputed) => {
      if (!disputed.some((signed) => facts.has(signed))) return []
      const byHash = new Map<string, T>()
      for (const signed of disputed.toSorted((one, other) => compareTexts(one.id, other.id))) {
        const known = byHash.get(signed.hash)
        if (known === undefined || (facts.has(signed) && !facts.has(known))) {
          byHash.set(signed.hash, signed)
        }
      }
      return [...byHash.values()]
    })
    return new Set(evidence)
  }

  compareSeniority(one: T, other: T): number {
    const rank = ({ issuer }: T): number => (this.#genesisNodes.has(issuer) ? 0 : 1)
    return (
      rank(one) - rank(other) ||
      compareTexts(one.issuer, other.issuer) ||
      one.fact.number - other.fact.number ||
      compareTexts(one.hash, other.hash) ||
      compareTexts(one.id, other.id)
    )
  }
}

export const compareTexts = (one: string, other: string): number =>
  one === other ? 0 : one < other ? -1 : 1
