/**
 * How a fixed list of members agrees on one genesis, and how a member with an empty directory
 * learns it (ADR 141).
 *
 * A directory chooses one genesis and never another. A member starts the log when all members have
 * chosen the same, or when f+1 others say that they have started it. So no second log can start
 * while one honest member keeps its directory. A quorum in place of all would not do: it could
 * consist of a Byzantine member, an emptied one, and a slow one that has not heard of the first.
 */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { HASH, oneOf, optional, struct, type Codec, type Hash } from '../wire.ts'
import { GENESIS, proveLineage, type LogGenesis } from './lineage.ts'
import { faultsMaxOf, SEAT, SEAT_BODY, sortSeats, vacantSeatOf, type Seat } from './members.ts'
import { demand, hashOf, isSigned } from './signed.ts'

/** The genesis that a directory is bound to. It must be durable before any peer hears of it. */
export interface Choice {
  readonly genesis: LogGenesis
  /** Whether all members are known to have chosen it, so that its log may start. */
  readonly isFounded: boolean
}

export const CHOICE: Codec<Choice> = struct<Choice>({
  genesis: GENESIS,
  isFounded: oneOf(true, false),
})

/** What a member tells the others about itself. */
export interface Hello {
  /** The hash of its configuration, from `termsOf`. */
  readonly terms: Hash
  readonly seat: Seat
  readonly choice: Choice | undefined
}

export const HELLO: Codec<Hello> = struct<Hello>({
  terms: HASH,
  seat: SEAT,
  choice: optional(CHOICE),
})

/** Returns the hash of all that the members configure: a genesis without its vote keys. */
export function termsOf(crypto: Crypto, genesis: LogGenesis): Hash {
  const founders = genesis.founders.map(({ signer }) => vacantSeatOf(signer))
  return hashOf(crypto, GENESIS, { ...genesis, founders })
}

interface Heard extends Hello {
  /** The hash of the chosen genesis. */
  readonly log: Hash | undefined
}

export class Founding {
  readonly #crypto: Crypto
  readonly #draft: LogGenesis
  /** The latest hello of each other member on its present connection. */
  readonly #heard = new Map<NodeId, Heard>()
  #hello: Hello

  /** @param draft - the genesis with vacant seats */
  constructor(crypto: Crypto, draft: LogGenesis, { seat, choice }: Omit<Hello, 'terms'>) {
    this.#crypto = crypto
    this.#draft = draft
    this.#hello = { terms: termsOf(crypto, draft), seat, choice }
  }

  get hello(): Hello {
    return this.#hello
  }

  /**
   * Takes the hello of another member.
   * @throws {UnprovenError} it has another configuration, or a signature is wrong
   */
  hear(from: NodeId, hello: Hello): void {
    const { terms, seat, choice } = hello
    const crypto = this.#crypto
    this.forget(from)
    demand(
      terms === this.#hello.terms,
      'it has other members, another initial state, or another value of incremental',
    )
    demand(seat.signer === from && isSigned(crypto, SEAT_BODY, seat), 'it has not signed its seat')
    const { genesis } = choice ?? {}
    demand(!genesis || termsOf(crypto, genesis) === terms, 'its genesis is of another group')
    const log = genesis && proveLineage(crypto, { genesis, changes: [] }).log
    this.#heard.set(from, { ...hello, log })
  }

  /** Forgets what a member has said, because it may return with another directory. */
  forget(peer: NodeId): void {
    this.#heard.delete(peer)
  }

  /** Returns the next choice that is due, if any. The caller stores it, and then calls `commit`. */
  next(): Choice | undefined {
    const { choice, seat } = this.#hello
    const { founders } = this.#draft
    if (choice?.isFounded) return undefined
    const log = choice && hashOf(this.#crypto, GENESIS, choice.genesis)
    const heard = [...this.#heard.values()]
    const started = heard.filter((one) => one.choice?.isFounded && (log ?? one.log) === one.log)
    const isVouchedFor = (one: Heard): boolean =>
      started.filter((other) => other.log === one.log).length > faultsMaxOf(founders.length)
    const vouched = started.find(isVouchedFor)
    if (vouched !== undefined) return vouched.choice
    if (heard.length < founders.length - 1) return undefined
    if (choice !== undefined) {
      return heard.every((one) => one.log === log) ? { ...choice, isFounded: true } : undefined
    }
    // A Byzantine member must not bind an emptied one to a genesis that the others never start.
    const [first, ...others] = heard.filter((one) => one.choice !== undefined)
    if (others.some((one) => one.log !== first?.log)) return undefined
    if (first?.choice !== undefined) return { genesis: first.choice.genesis, isFounded: false }
    // Only one member composes a genesis, because the seats that two have heard may differ.
    if (seat.signer !== founders[0]?.signer) return undefined
    const seats = sortSeats([seat, ...heard.map((one) => one.seat)])
    return { genesis: { ...this.#draft, founders: seats }, isFounded: false }
  }

  commit(choice: Choice): void {
    this.#hello = { ...this.#hello, choice }
  }
}
