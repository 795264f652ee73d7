/**
 * Counts the votes of one height. A signature is checked only when a quorum or evidence needs it.
 */
import type { Crypto } from '@mycelium/identity/core'
import type { Quorum } from './batch.ts'
import { VOTE, type Vote } from './certificate.ts'
import { excludeEachOther, votesEvidenceOf, type Evidence } from './evidence.ts'
import { quorumOf, type Seat } from './members.ts'
import type { Ballot } from './messages.ts'

interface Held extends Ballot {
  isValid: boolean | undefined
}

const isSame = (one: Vote, other: Vote): boolean =>
  one.view === other.view && one.kind === other.kind && one.value === other.value

export class Tally {
  /** The evidence found, at most one piece per member, for the caller to take. */
  readonly found: Evidence[] = []
  readonly #crypto: Crypto
  readonly #members: readonly { readonly seat: Seat; held: Held[]; isCaught: boolean }[]

  constructor(crypto: Crypto, seats: readonly Seat[]) {
    this.#crypto = crypto
    this.#members = seats.map((seat) => ({ seat, held: [], isCaught: false }))
  }

  /** The number of members that have cast any vote. */
  get voterCount(): number {
    return this.#members.filter(({ held }) => held.length > 0).length
  }

  /**
   * Adds a vote. For each member and kind, it keeps the vote of `view`, the newest above and the
   * newest below. It keeps FINALIZE votes of every view, because a slow member's vote may complete
   * any of them.
   *
   * @param isValid - omit it only for a vote that the member itself sent
   */
  add(index: number, { vote, signature }: Ballot, view: number, isValid?: true): void {
    const member = this.#members[index]
    if (member === undefined) return
    const { seat, held } = member
    const fresh: Held = { vote, signature, isValid }
    const rival = member.isCaught ? undefined : held.find((it) => excludeEachOther(it.vote, vote))
    if (rival !== undefined && this.#holds(seat, rival) && this.#holds(seat, fresh)) {
      member.isCaught = true
      const { signer } = seat
      const first = { body: rival.vote, signer, signature: rival.signature }
      this.found.push(votesEvidenceOf(this.#crypto, first, { body: vote, signer, signature }))
    }
    const placeOf = (it: Vote): number =>
      it.kind === 'finalize' ? it.view : Math.sign(it.view - view)
    const sharesPlace = (it: Held): boolean =>
      it.vote.kind === vote.kind && placeOf(it.vote) === placeOf(vote)
    if (held.some((it) => sharesPlace(it) && it.vote.view >= vote.view)) return
    member.held = [...held.filter((it) => !sharesPlace(it)), fresh]
  }

  /** Returns the votes that are kept for a view. */
  votesIn(view: number): Vote[] {
    return this.#members
      .flatMap(({ held }) => held.map(({ vote }) => vote))
      .filter((vote) => vote.view === view)
  }

  quorumFor(vote: Vote): Quorum | undefined {
    const needed = quorumOf(this.#members.length)
    const alike: { index: number; seat: Seat; ballot: Held }[] = []
    this.#members.forEach(({ seat, held }, index) => {
      const ballot = held.find((it) => it.isValid !== false && isSame(it.vote, vote))
      if (ballot !== undefined) alike.push({ index, seat, ballot })
    })
    if (alike.length < needed) return undefined
    const message = VOTE.bytesOf(vote)
    const valid = alike.filter(({ seat, ballot }) => this.#holds(seat, ballot, message))
    const signatures = valid.map(({ index, ballot }) => [index, ballot.signature] as const)
    return valid.length < needed ? undefined : { vote, signatures: signatures.slice(0, needed) }
  }

  /**
   * Returns whether exactly a quorum has signed. More signatures would push proofs over their
   * limit.
   */
  isQuorum({ vote, signatures }: Quorum): boolean {
    if (signatures.length !== quorumOf(this.#members.length)) return false
    const message = VOTE.bytesOf(vote)
    return signatures.every(([index, signature], at) => {
      const key = this.#members[index]?.seat.body.voteKey
      const isAscending = index > (signatures[at - 1]?.[0] ?? -1)
      return key !== undefined && isAscending && this.#crypto.verify(key, message, signature)
    })
  }

  #holds({ body }: Seat, ballot: Held, message?: Uint8Array): boolean {
    const { vote, signature } = ballot
    ballot.isValid ??= this.#crypto.verify(body.voteKey, message ?? VOTE.bytesOf(vote), signature)
    return ballot.isValid
  }
}
