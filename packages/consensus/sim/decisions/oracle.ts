/** Checks the invariants against everything that honest nodes send and write. */
import type { NodeId, UnixMs } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import { CLOCK_TOLERANCE_MS, DAY_MS, HOUR_MS } from '../../src/constants.ts'
import { leafOf, openBlock, votesOf, type Block } from '../../src/core/batch.ts'
import { seatsAt, type Vote } from '../../src/core/certificate.ts'
import type { Item } from '../../src/core/claim.ts'
import { Ledger } from '../../src/core/ledger.ts'
import type { LogGenesis } from '../../src/core/lineage.ts'
import { quorumOf } from '../../src/core/members.ts'
import { decisionIn, decodeNote, type Ballot } from '../../src/core/messages.ts'
import { SEAL, type Opening } from '../../src/core/results/documents.ts'
import { SEAL_ENTRY } from '../../src/core/finality.ts'
import { hashOf } from '../../src/core/signed.ts'
import { decode, type Hash } from '../../src/wire.ts'
import { crypto } from '../results/record.ts'

/** A change that no honest member approves. */
export const FORBIDDEN = 'forbidden'

export interface Cast extends Ballot {
  readonly by: NodeId
}

export class Oracle {
  /** The ledger up to the highest height that any honest node has decided. */
  readonly ledger: Ledger
  readonly world: World
  readonly liars: readonly NodeId[]
  /** Whether more than f members are Byzantine. Then only A1 and S5 hold. */
  readonly isOverrun: boolean
  violation: string | undefined
  forkedHeight: number | undefined
  /** The total of the clock jumps, of days each, that all nodes make together. */
  leaptMs = 0
  readonly #casts = new Map<number, Cast[]>()
  /** For each height, the value that is decided, or would be if the Byzantine members signed it. */
  readonly #values = new Map<number, Vote>()
  readonly #keys = new Map<string, number>()
  readonly #seals = new Map<Hash, Hash>()
  /** For each member that has lost its directory, the height that was open then. */
  readonly #lostAt = new Map<NodeId, number>()
  readonly #decided = new Set<Hash>()
  /** The true time of each height. */
  readonly #times: UnixMs[]

  constructor(world: World, genesis: LogGenesis, liars: readonly NodeId[]) {
    this.world = world
    this.ledger = new Ledger(crypto, genesis)
    this.liars = liars
    this.isOverrun = 3 * liars.length >= genesis.founders.length
    this.#times = [this.time]
  }

  get time(): UnixMs {
    return this.world.clock.unixMs() + this.leaptMs
  }

  /** A violation is recorded instead of thrown, because the code under test would catch it. */
  demand(holds: boolean, otherwise: string): void {
    if (!holds) this.violation ??= otherwise
  }

  pick<Value>(values: readonly Value[]): Value {
    return values[this.world.random.below(Math.max(1, values.length))]!
  }

  /** Returns true with a probability of 1 in `count`. */
  oneIn(count: number): boolean {
    return this.world.random.below(count) === 0
  }

  castsAt(height: number): readonly Cast[] {
    return this.#casts.get(height) ?? []
  }

  castsFor({ height, view, kind, value }: Vote): Cast[] {
    return this.castsAt(height).filter(
      ({ vote }) => vote.view === view && vote.kind === kind && vote.value === value,
    )
  }

  /** Records that a member has lost its directory. It may have voted at every height so far. */
  seeLoss(node: NodeId): void {
    this.#lostAt.set(node, this.ledger.height + 1)
  }

  /** Records and checks a vote. Returns false if it was seen before. */
  seeVote(by: NodeId, { vote, signature }: Ballot): boolean {
    const { height, view, kind, value } = vote
    this.demand(height > (this.#lostAt.get(by) ?? 0), 'S5: a vote where the member may have voted')
    for (const { by: other, vote: earlier } of this.castsAt(height)) {
      if (other !== by || earlier.view !== view) continue
      if (earlier.kind === kind && earlier.value === value) return false
      const fits = earlier.kind !== kind && [earlier.kind, kind].includes('notarize')
      this.demand(fits, `S5: ${earlier.kind} and ${kind} in one view`)
    }
    this.#casts.set(height, [...this.castsAt(height), { by, vote, signature }])
    if (kind === 'nullify' || this.isOverrun) return true
    const final = this.#values.get(height)
    const isBound = final !== undefined && view > final.view
    this.demand(!isBound || value === final.value, 'S1: a vote against what is finalized')
    const seats = seatsAt(this.ledger.roster, height)
    const lying = seats.filter(({ signer }) => this.liars.includes(signer))
    const isQuorum = this.castsFor(vote).length + lying.length >= quorumOf(seats.length)
    if (kind === 'finalize' && isQuorum) this.#seeValue(vote)
    return true
  }

  seeOpening({ spec, seal }: Opening): void {
    this.demand(this.#seals.get(spec) === seal, 'S4: revealed before its seal is decided')
  }

  /** Checks an honest node's records of a height. Returns false if they hold no decision yet. */
  seeRecords(records: readonly Uint8Array[]): boolean {
    const last = decodeNote(records.at(-1)!)
    if (last.type !== 'quorum' || last.quorum.vote.kind !== 'finalize') return false
    this.#seeValue(last.quorum.vote)
    if (last.quorum.vote.height <= this.ledger.height || this.forkedHeight !== undefined)
      return true
    const [quorum, block] = decisionIn(records.map(decodeNote))!
    const items = block.entries.map((entry) => this.ledger.prove(leafOf(crypto, entry)))
    this.#checkTime(block)
    for (const item of items) this.#checkItem(item, block)
    this.ledger.apply(
      { batch: openBlock(crypto, block), votes: votesOf(quorum, this.ledger.seats) },
      items,
    )
    for (const { node } of this.ledger.trust.changed) this.#checkTrust(node)
    this.world.coverage.hit(quorum.vote.view > 1 ? 'height of several views' : 'height of one view')
    return true
  }

  isDecided(id: Hash): boolean {
    return this.#decided.has(id)
  }

  #seeValue(vote: Vote): void {
    const { height, value } = vote
    if (!this.#values.has(height)) this.#values.set(height, vote)
    if (this.#values.get(height)?.value === value) return
    this.demand(this.isOverrun, `S1: two values at height ${height}`)
    this.forkedHeight ??= height
  }

  #checkTime({ header: { time } }: Block): void {
    const isNear =
      time <= this.time + CLOCK_TOLERANCE_MS && time >= this.#times.at(-1)! - CLOCK_TOLERANCE_MS
    this.demand(isNear || time === this.ledger.time, 'time: chosen by a liar')
    this.#times.push(this.time)
  }

  #checkItem({ id, entry, claim }: Item, { header: { height, time } }: Block): void {
    this.demand(!this.#decided.has(id), 'entries: one is decided twice')
    this.#decided.add(id)
    this.world.coverage.hit(`entry: ${entry.type}`)
    if (claim.type === 'change') {
      this.demand(claim.key !== FORBIDDEN, 'entries: a change without approvals')
      this.demand((this.#keys.get(claim.key) ?? 0) <= claim.after, 'entries: a superseded change')
      this.#keys.set(claim.key, height)
    } else if (claim.type === 'seal') {
      this.demand(!this.#seals.has(claim.id), 'S4: two seals of one spec are decided')
      this.#seals.set(
        claim.id,
        hashOf(crypto, SEAL, decode(SEAL_ENTRY, entry.data, Infinity).seal.body),
      )
    } else {
      const at = Math.min(claim.time ?? time, this.#times[claim.height ?? height]!)
      this.demand(at > time - 31 * DAY_MS - HOUR_MS, 'entries: expired evidence')
    }
  }

  #checkTrust(node: NodeId): void {
    const points = this.ledger.trust.pointsOf(node)
    const { cause } = points.at(-1)!
    const isGuilty = cause === 'lied' || cause === 'contradicted'
    this.demand(!isGuilty || this.liars.includes(node), 'S5: an honest member is convicted')
    const days = points
      .filter((it) => it.cause === 'agreed')
      .map(({ time }) => Math.floor(time / DAY_MS))
    this.demand(new Set(days).size === days.length, 'trust: two gains in a day')
    this.world.coverage.hit(`trust: ${cause}`)
  }
}
