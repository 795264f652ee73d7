/** The colluding Byzantine voters. They see every message, sign anything, and send it to anyone. */
import type { NodeId } from '@mycelium/interface'
import { DAY_MS } from '../../src/constants.ts'
import { batchOf, leafOf, type Block, type Quorum } from '../../src/core/batch.ts'
import { seatsAt, VOTE, type Vote } from '../../src/core/certificate.ts'
import type { Entry } from '../../src/core/entry.ts'
import { encodeEvidence, votesEvidenceOf } from '../../src/core/evidence.ts'
import { quorumOf } from '../../src/core/members.ts'
import {
  APPROVAL,
  encodeMessage,
  type Approval,
  type Message,
  type Proof,
} from '../../src/core/messages.ts'
import { sign, type Signed } from '../../src/core/signed.ts'
import type { Hash } from '../../src/wire.ts'
import { crypto } from '../results/record.ts'
import type { Keys } from './machine.ts'
import { FORBIDDEN, type Oracle } from './oracle.ts'

export const VOTING_TRICKS = [
  'two votes',
  'no proof',
  'hoarding',
  'replays',
  'false entries',
  'false time',
  'garbage',
] as const
const FOREIGN = 'f0'.repeat(32)

export class VotingLiars {
  readonly #oracle: Oracle
  readonly #tricks: ReadonlySet<string>
  readonly #everybody: readonly Keys[]
  readonly #liars: readonly Keys[]
  readonly #honest: readonly NodeId[]
  readonly #blocks = new Map<Hash | undefined, Block>()
  readonly #led = new Set<string>()
  readonly #heard: Message[] = []
  readonly #entries: Entry[] = []
  readonly #approvals: Approval[] = []

  /** @param everybody - all keys; honest keys sign only what they would sign in another log */
  constructor(oracle: Oracle, everybody: readonly Keys[], tricks: ReadonlySet<string>) {
    this.#oracle = oracle
    this.#tricks = tricks
    this.#everybody = everybody
    this.#liars = everybody.filter(({ node }) => oracle.liars.includes(node))
    this.#honest = everybody.map(({ node }) => node).filter((node) => !oracle.liars.includes(node))
  }

  hear(from: NodeId, message: Message): void {
    this.#heard.push(message)
    if (message.type === 'propose') this.#blocks.set(message.vote.value, message.block)
    if (message.type === 'propose' || message.type === 'vote') this.#answer(from, message.vote)
    if (message.type === 'approve') this.#approvals.push(message.approval)
    if (message.type === 'enter')
      this.#lead(message.height, (message.proof.at(-1)?.vote.view ?? 0) + 1)
    if (message.type === 'offer') {
      this.#entries.push(...message.entries)
      this.#lead(message.height, 1)
      for (const approval of this.#approve(message.entries)) {
        const opinions: Message[] = [
          { type: 'approve', approval },
          { type: 'reject', ids: approval.body.ids },
        ]
        this.#send(this.#oracle.pick(opinions), approval.signer)
      }
      if (this.#plays('false entries', 3)) {
        const entries = [this.#falseEntry()]
        this.#send({ ...message, entries, approvals: this.#approvalsFor(entries) })
      }
    }
    if (this.#plays('replays', 20)) this.#send(this.#oracle.pick(this.#heard))
    if (this.#plays('garbage', 30)) this.#babble(message)
  }

  /** Agreeing with everybody splits the honest members most. */
  #answer(from: NodeId, vote: Vote): void {
    const oracle = this.#oracle
    for (const liar of oracle.oneIn(4) ? [] : this.#liars) {
      const { signature } = signAs(liar, vote)
      this.#send({ type: 'vote', vote, signature }, liar.node, from)
      if (!this.#plays('two votes', 10)) continue
      const other = { ...vote, kind: 'finalize', value: FOREIGN } as const
      this.#send(
        { type: 'vote', vote: other, signature: signAs(liar, other).signature },
        liar.node,
        from,
      )
    }
    if (this.#plays('hoarding', 4))
      this.#show(this.#quorum(oracle.pick(oracle.castsAt(vote.height)).vote))
    if (this.#plays('replays', 6)) this.#show(this.#replayed(vote))
    if (vote.kind !== 'notarize' && this.#plays('no proof', 2))
      this.#lead(vote.height, vote.view + 1)
  }

  /** Sends a quorum to one member only. */
  #show(quorum: Quorum | undefined): void {
    if (quorum === undefined) return
    const { kind, height, view, value } = quorum.vote
    const block = this.#blocks.get(value)
    if (block !== undefined && (kind === 'finalize' || this.#oracle.oneIn(2))) {
      return this.#send({ type: 'decided', heights: [[quorum, block]] })
    }
    const before = kind === 'nullify' ? this.#proof(height, view) : []
    this.#send({ type: 'enter', height, proof: [...before, quorum] })
  }

  /**
   * Forges a decision for the Byzantine members' own block, with signatures given for something
   * else.
   */
  #replayed({ height, view, log }: Vote): Quorum | undefined {
    const oracle = this.#oracle
    const vote: Vote = { log, height, view, kind: 'finalize', value: this.#invent() }
    const foreign = this.#quorum({ ...vote, log: FOREIGN }, this.#everybody)
    const cast = oracle.pick([...oracle.castsAt(height - 1), ...oracle.castsAt(height)])
    const other = oracle.pick([foreign, this.#quorum(cast.vote)])
    if (other === undefined) return undefined
    const own = this.#signatures(vote, this.#liars).slice(0, 1)
    return oracle.pick([
      other,
      { ...other, vote: { ...other.vote, height, view, kind: 'finalize' } },
      { ...other, vote },
      { vote, signatures: other.signatures.flatMap(() => own) },
    ])
  }

  #lead(height: number, view: number): void {
    const { ledger } = this.#oracle
    const leader = ledger.members[(height + view) % ledger.members.length]
    const liar = this.#liars.find(({ node }) => node === leader)
    if (liar === undefined || height !== ledger.height + 1 || this.#led.has(`${height} ${view}`))
      return
    this.#led.add(`${height} ${view}`)
    const values = [this.#invent(), this.#invent()].slice(this.#oracle.oneIn(2) ? 1 : 0)
    const isFree = this.#plays('no proof', 2)
    this.#oracle.world.coverage.hit(`liar: leads with ${values.length}`)
    this.#honest.forEach((to, at) => {
      const proof = isFree && this.#oracle.oneIn(2) ? [] : this.#proof(height, view)
      const value = (isFree ? undefined : proof[0]?.vote.value) ?? values[at % values.length]
      const vote: Vote = { log: ledger.roster.log, height, view, kind: 'notarize', value }
      const block = this.#blocks.get(value)
      if (block === undefined) return
      const approvals = this.#approvalsFor(block.entries)
      const { signature } = signAs(liar, vote)
      this.#send({ type: 'propose', vote, signature, proof, block, approvals }, liar.node, to)
    })
  }

  /** Builds a proof with as few notarizations as the Byzantine members can get away with. */
  #proof(height: number, view: number): Proof {
    const casts = this.#oracle.castsAt(height).filter(({ vote }) => vote.view === view - 1)
    const find = (kind: Vote['kind']): Quorum[] =>
      casts
        .flatMap(({ vote }) => (vote.kind === kind ? (this.#quorum(vote) ?? []) : []))
        .slice(0, 1)
    const nullified = find('nullify')
    return nullified.length > 0
      ? [...this.#proof(height, view - 1), ...nullified]
      : find('notarize')
  }

  #quorum(vote: Vote, signers: readonly Keys[] = this.#liars): Quorum | undefined {
    const needed = quorumOf(seatsAt(this.#oracle.ledger.roster, vote.height).length)
    const signatures = this.#signatures(vote, signers).slice(0, needed)
    return signatures.length < needed ? undefined : { vote, signatures }
  }

  #signatures(vote: Vote, signers: readonly Keys[]): Quorum['signatures'] {
    const casts = this.#oracle.castsFor(vote)
    return seatsAt(this.#oracle.ledger.roster, vote.height).flatMap(({ signer }, index) => {
      const keys = signers.find(({ node }) => node === signer)
      const given = keys ? signAs(keys, vote) : casts.find(({ by }) => by === signer)
      return given ? [[index, given.signature] as const] : []
    })
  }

  #invent(): Hash {
    const oracle = this.#oracle
    const offMs = this.#plays('false time', 3) ? oracle.pick([-DAY_MS, DAY_MS]) : this.#blocks.size
    const entries = this.#plays('false entries', 2) ? [this.#falseEntry()] : []
    if (oracle.oneIn(4)) entries.push(...entries)
    const header = oracle.ledger.nextHeader(oracle.ledger.timeAt(oracle.time) + offMs)
    const batch = batchOf(
      crypto,
      header,
      entries.map((entry) => leafOf(crypto, entry)),
    )
    this.#blocks.set(batch.value, batch)
    return batch.value
  }

  /**
   * Returns an invalid entry: already decided, not approved, or with evidence that is forged, from
   * another log or possibly expired.
   */
  #falseEntry(): Entry {
    const oracle = this.#oracle
    const liar = oracle.pick(this.#liars)
    if (oracle.oneIn(3) && this.#entries.length > 0) return oracle.pick(this.#entries)
    const cast = oracle.castsAt(1)[0]
    if (cast === undefined || oracle.oneIn(3)) {
      const expiresAt = oracle.time + DAY_MS
      return {
        type: 'change',
        key: FORBIDDEN,
        data: new Uint8Array(),
        after: 0,
        proposer: liar.node,
        expiresAt,
      }
    }
    const victim = this.#everybody.find(({ node }) => node === cast.by)!
    const [one, other] = [cast.vote, { ...cast.vote, value: FOREIGN }]
    const last = oracle.castsAt(1).findLast(({ by }) => by === cast.by)!
    const pair = oracle.pick<[Signed<Vote>, Signed<Vote>]>([
      [signAs(victim, one), { ...signAs(liar, other), signer: victim.node }],
      [signAs(victim, one), signAs(victim, { ...other, log: FOREIGN })],
      [signAs(victim, one), signAs(victim, last.vote)],
      [signAs(liar, one), signAs(liar, other)],
    ])
    return { type: 'evidence', data: encodeEvidence(votesEvidenceOf(crypto, ...pair)) }
  }

  #approve(entries: readonly Entry[]): Approval[] {
    const ids = entries.map((entry) => leafOf(crypto, entry).id)
    const body = { log: this.#oracle.ledger.roster.log, ids }
    return ids.length === 0 ? [] : this.#liars.map((liar) => sign(liar, APPROVAL, body))
  }

  /**
   * Returns the real approvals that were overheard, or else forged ones or those of another log.
   */
  #approvalsFor(entries: readonly Entry[]): Approval[] {
    const own = this.#approve(entries)
    const [first] = own
    if (first === undefined) return []
    const heard = this.#approvals.filter(({ body }) => body.ids.includes(first.body.ids[0]!))
    const isForged = this.#oracle.oneIn(2)
    const madeUp = this.#everybody.map((keys) =>
      isForged
        ? { ...first, signer: keys.node }
        : sign(keys, APPROVAL, { ...first.body, log: FOREIGN }),
    )
    return [...(heard.length > 0 ? heard : madeUp), ...own]
  }

  /** Sends garbage: an invalid height, a flipped bit, and a list with a non-canonical length. */
  #babble(message: Message): void {
    const oracle = this.#oracle
    const { network, random } = oracle.world
    const bytes = encodeMessage(message)
    const longer = Uint8Array.of(0x98, bytes[0]! & 0x1f, ...bytes.subarray(1))
    bytes[random.below(bytes.length)]! ^= 1 << random.below(8)
    const ahead = encodeMessage({ type: 'at', height: 1_000 })
    network.send(
      oracle.pick(oracle.liars),
      oracle.pick(this.#honest),
      oracle.pick([bytes, longer, ahead]),
    )
  }

  #plays(trick: (typeof VOTING_TRICKS)[number], oneIn: number): boolean {
    const plays = this.#tricks.has(trick) && this.#oracle.oneIn(oneIn)
    if (plays) this.#oracle.world.coverage.hit(`liar: ${trick}`)
    return plays
  }

  #send(
    message: Message,
    from = this.#oracle.pick(this.#oracle.liars),
    to = this.#oracle.pick(this.#honest),
  ): void {
    this.#oracle.world.network.send(from, to, encodeMessage(message))
  }
}

const signAs = ({ node, voteSigner }: Keys, vote: Vote): Signed<Vote> =>
  sign({ node, signer: voteSigner }, VOTE, vote)
