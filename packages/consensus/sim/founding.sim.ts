/**
 * Simulates how 3 to 7 members agree on a genesis, with up to f Byzantine members, a slow member,
 * restarts, and directories that are lost one after another. No two may ever start different logs.
 * After the faults end, every member must start the log if none is Byzantine, or if f+1 have.
 * If one has, the rest must follow once the Byzantine members tell the truth.
 */
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { Founding, termsOf, type Choice, type Hello } from '../src/core/founding.ts'
import { GENESIS, type LogGenesis } from '../src/core/lineage.ts'
import { faultsMaxOf, SEAT_BODY, sortSeats, vacantSeatOf, type Seat } from '../src/core/members.ts'
import { hashOf, sign, type Author } from '../src/core/signed.ts'
import { authorOf, crypto } from './results/record.ts'

export const name = 'founding'

const STEPS = 400

interface Honest {
  readonly author: Author
  founding: Founding
  /** The hellos on their way to each connected member. A connection keeps their order. */
  readonly outboxes: Map<Honest, Hello[]>
}

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  new Scenario(world).run()
  return world.result()
}

class Scenario {
  readonly #world: World
  readonly #draft: LogGenesis
  readonly #liars: readonly Author[]
  readonly #honest: readonly Honest[]
  /** The latest seat of each member. */
  readonly #seats = new Map<NodeId, Seat>()
  #log: string | undefined
  #emptied: Honest | undefined

  constructor(world: World) {
    const { random } = world
    const count = [3, 4, 4, 4, 4, 5, 7][random.below(7)]!
    const authors = Array.from({ length: count }, () => authorOf(random.below(2 ** 32)))
    const founders = sortSeats(authors.map(({ node }) => vacantSeatOf(node)))
    this.#world = world
    this.#draft = { name, foundedAt: 0, founders, previous: undefined, data: new Uint8Array() }
    this.#liars = authors.slice(0, random.below(4) === 0 ? 0 : faultsMaxOf(count))
    for (const liar of this.#liars) this.#newSeat(liar)
    this.#honest = authors
      .slice(this.#liars.length)
      .map((author) => ({ author, founding: this.#emptyDirectoryOf(author), outboxes: new Map() }))
  }

  run(): void {
    const { random, coverage } = this.#world
    let slow = this.#pick(this.#honest)
    for (let step = 0; step < STEPS; step++) {
      const [member, peer] = [this.#pick(this.#honest), this.#pick(this.#honest)]
      const lot = random.below(100)
      if (lot < 1) slow = member
      else if (lot < 3) this.#restart(member)
      else if (lot < 6) this.#lose(member)
      else if (lot < 25) this.#lieTo(member)
      else if (lot < 45) this.#choose(member)
      else if (![member, peer].includes(slow) || lot < 55) this.#deliver(member, peer)
    }
    const founded = (): number => this.#honest.filter((it) => choiceOf(it)?.isFounded).length
    const isPromised = this.#liars.length === 0 || founded() > this.#liars.length
    this.#calm()
    if (isPromised && founded() < this.#honest.length) throw new Error('L1: a member never starts')
    coverage.hit(this.#log === undefined ? 'blocked by a liar' : 'founded')
    const choice = this.#honest.map(choiceOf).find((one) => one?.isFounded)
    if (choice === undefined) return
    for (const member of this.#honest) this.#tell(member, choice)
    this.#calm()
    if (founded() < this.#honest.length) throw new Error('L1: a member is bound to a lie for good')
  }

  #calm(): void {
    for (let round = 0; round < 12; round++) {
      for (const member of this.#honest) {
        for (const peer of this.#honest) while (this.#deliver(peer, member));
        this.#choose(member)
      }
    }
  }

  /** Connects two members, or passes on one hello. Returns false if there is nothing to do. */
  #deliver(from: Honest, to: Honest): boolean {
    if (from === to) return false
    if (!from.outboxes.has(to)) {
      for (const [one, other] of [
        [from, to],
        [to, from],
      ] as const) {
        one.founding.forget(other.author.node)
        one.outboxes.set(other, [one.founding.hello])
      }
    }
    const hello = from.outboxes.get(to)?.shift()
    if (hello !== undefined) to.founding.hear(from.author.node, hello)
    return hello !== undefined
  }

  #choose(member: Honest): void {
    const choice = member.founding.next()
    if (choice === undefined) return
    member.founding.commit(choice)
    for (const outbox of member.outboxes.values()) outbox.push(member.founding.hello)
    if (!choice.isFounded) return
    const log = hashOf(crypto, GENESIS, choice.genesis)
    if (log !== (this.#log ??= log)) throw new Error('S1: two logs are founded')
    if (member === this.#emptied) this.#world.coverage.hit('an emptied member returns')
  }

  /** The Byzantine members confirm a member's choice, or offer it another's or a new one. */
  #lieTo(member: Honest): void {
    const { random } = this.#world
    const invented = { ...this.#draft, founders: sortSeats([...this.#seats.values()]) }
    const ofOther = choiceOf(this.#pick(this.#honest))?.genesis
    const genesis = choiceOf(member)?.genesis ?? this.#pick([invented, ofOther, undefined])
    this.#tell(member, genesis && { genesis, isFounded: random.below(2) === 0 })
  }

  /** Has all Byzantine members claim a choice. */
  #tell(member: Honest, choice: Choice | undefined): void {
    const terms = termsOf(crypto, this.#draft)
    for (const { node } of this.#liars) {
      member.founding.hear(node, { terms, seat: this.#seats.get(node)!, choice })
    }
  }

  /** The others keep what the member has said until they connect again. */
  #restart(member: Honest): void {
    member.founding = new Founding(crypto, this.#draft, member.founding.hello)
    member.outboxes.clear()
    for (const { outboxes } of this.#honest) outboxes.delete(member)
  }

  #lose(member: Honest): void {
    const isBack = this.#emptied === undefined || choiceOf(this.#emptied) !== undefined
    if (!isBack && this.#honest.some((one) => choiceOf(one))) return
    this.#emptied = member
    member.founding = this.#emptyDirectoryOf(member.author)
    this.#restart(member)
  }

  #emptyDirectoryOf(author: Author): Founding {
    return new Founding(crypto, this.#draft, { seat: this.#newSeat(author), choice: undefined })
  }

  #newSeat(author: Author): Seat {
    const seat = sign(author, SEAT_BODY, { voteKey: this.#world.random.bytes(32) })
    this.#seats.set(author.node, seat)
    return seat
  }

  #pick<Value>(values: readonly Value[]): Value {
    return values[this.#world.random.below(values.length)]!
  }
}

const choiceOf = ({ founding }: Honest): Choice | undefined => founding.hello.choice
