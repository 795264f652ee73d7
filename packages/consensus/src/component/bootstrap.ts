/** How a node gets its network's signed genesis: it founds the log, or learns it from a peer. */
import { join } from 'node:path'
import { type NodeContext, NotReadyError } from '@mycelium/component'
import { createCrypto, type MandatedState } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { HOUR_MS, MEMBERS_MAX } from '../constants.ts'
import { GENESIS, type LastState, type LogGenesis } from '../core/lineage.ts'
import { isVacant, quorumOf, SEAT, SEAT_BODY, type Seat } from '../core/members.ts'
import { hashOf, isSigned, sign, type Signed, unlessRefused } from '../core/signed.ts'
import { checkLineage, foundLog } from '../documents.ts'
import { encode, type Hash } from '../wire.ts'
import {
  GENESIS_DATA,
  genesisDataOf,
  SIGNED_GENESIS,
  type SignedGenesis,
  foundersOf,
  fullNodesIn,
  hasHonest,
  isOfNetwork,
  PLEDGE,
  verifySignedGenesis,
} from './signed-genesis.ts'
import { stateFolderOf, readHashedFile, writeHashedFile } from './store/files.ts'
import type { PeerRpc } from './peer-rpc.ts'
import { INITIAL_STATE, type DecidedState } from './decided-state.ts'
import { BFT_MEMBERS_MIN } from './terms.ts'
import type { VoteKeys } from './vote-keys.ts'

/** How long consent to a new log lasts, so an operator can give it on each node in turn. */
const CONSENT_MS = HOUR_MS
/** How far in the future a genesis may be dated. The time of a log never goes back. */
const AHEAD_MS_MAX = 300_000

/** The log that a node follows. */
export interface Followed {
  readonly deciders: readonly NodeId[]
  readonly decidedState: DecidedState
  lastState(): LastState
}

export interface BootstrapDeps {
  readonly context: Pick<NodeContext, 'clock' | 'signer' | 'membership' | 'audit' | 'folder'>
  readonly state: MandatedState
  readonly rpc: Pick<PeerRpc, 'ask' | 'cards' | 'invalidateCards'>
  readonly keys: Pick<VoteKeys, 'open'>
  readonly followed: () => Followed | undefined
}

/** The log that this node would found. */
interface Plan {
  readonly generation: number
  readonly founders: readonly NodeId[]
}

export class Bootstrap {
  /** The signed genesis that this node follows, and the id of its log. */
  adopted: { readonly signedGenesis: SignedGenesis; readonly log: Hash } | undefined
  readonly #deps: BootstrapDeps
  readonly #crypto = createCrypto()
  readonly #serial = new Serial()
  /** The genesis that this node signed last. */
  #pledged: LogGenesis | undefined
  /** The operator's consent to abandon the log and found a new one. */
  #consent: (Plan & { readonly until: number }) | undefined

  constructor(deps: BootstrapDeps) {
    this.#deps = deps
  }

  get hasPledged(): boolean {
    return this.#pledged !== undefined
  }

  async load(): Promise<void> {
    const signedGenesis = await readHashedFile(this.#pathOf('charter'), SIGNED_GENESIS)
    this.adopted = signedGenesis && { signedGenesis, log: this.#idOf(signedGenesis.genesis) }
    this.#pledged = await readHashedFile(this.#pathOf('pledge'), GENESIS)
  }

  /**
   * Records the operator's consent to a new log.
   * @returns the founders of that log
   */
  consent(without: readonly NodeId[]): readonly NodeId[] {
    const { state, context, rpc } = this.#deps
    const founders = fullNodesIn(state)
      .filter((node) => !without.includes(node))
      .slice(0, MEMBERS_MAX)
    // A first founding with split signatures is abandoned in the same way as a log.
    const generation = Math.max(this.#generation, 1) + 1
    this.#consent = { generation, founders, until: context.clock.now() + CONSENT_MS }
    rpc.invalidateCards()
    return founders
  }

  /**
   * Makes one attempt to found the log.
   *
   * @param awaited - founders that must respond even if there is a quorum without them
   * @returns why it failed, if it did
   */
  async found(awaited: readonly NodeId[]): Promise<NotReadyError | undefined> {
    const plan = this.#plan
    if (plan === undefined) return undefined
    const { founders } = plan
    const quorum = quorumOf(founders.length)
    const seats = await Promise.all(founders.map((node) => this.#seatOf(node, plan)))
    const there = founders.filter((_, index) => seats[index])
    const silent = founders.filter((node) => !there.includes(node))
    if (there.length < quorum || silent.some((node) => awaited.includes(node))) {
      return new NotReadyError(
        `decisions take ${quorum} of the ${founders.length} full nodes, ` +
          `and there is no answer from ${silent.join(', ')}`,
        { fix: 'start or update them; mycelium revoke NODE for one that is gone for good' },
      )
    }
    const unixMs = Math.floor(this.#deps.context.clock.unixMs())
    const draft = this.#draft(
      plan,
      founders.map((node, index) => seats[index] ?? node),
      unixMs,
    )
    const signedGenesis = await this.#gather(draft, there)
    if (signedGenesis.pledges.length >= quorum) return void (await this.#adopt(signedGenesis))
    return new NotReadyError('the full nodes do not sign the same log of decisions', {
      fix: 'compare their clocks and try again; if it stays so, mycelium decisions refound on each',
    })
  }

  /** Returns this node's seat to a founder, if this node plans a log of that generation. */
  async seat(generation: number): Promise<Seat | undefined> {
    if (this.#plan?.generation !== generation) return undefined
    return (await this.#deps.keys.open(generation)).seat
  }

  /**
   * Signs a genesis for a founder. A node signs only one, which is `draft` if it has signed none.
   */
  pledge(draft: LogGenesis, from: NodeId): Promise<SignedGenesis | undefined> {
    return this.#serial.run(async () => {
      const plan = this.#plan
      if (plan === undefined) return undefined
      // An excluded node that split the signatures of one founding must not split the next.
      if (plan.generation > 1 && !plan.founders.includes(from)) return undefined
      let genesis = this.#pledged
      // Only an operator can withdraw a signature.
      if (genesis === undefined || (plan.generation > 1 && !this.#fits(genesis))) {
        if (!this.#fits(draft)) return undefined
        await writeHashedFile(this.#pathOf('pledge'), GENESIS, draft)
        genesis = this.#pledged = draft
      }
      const { signer, membership } = this.#deps.context
      return {
        genesis,
        pledges: [sign({ node: membership.node, signer }, PLEDGE, this.#idOf(genesis))],
      }
    })
  }

  /** Adopts another node's log, if it is the network's. */
  async learn(from: NodeId): Promise<void> {
    const { rpc, state } = this.#deps
    const signedGenesis = await rpc.ask(from, { type: 'charter' }, SIGNED_GENESIS)
    const log =
      signedGenesis &&
      unlessRefused(() => verifySignedGenesis(this.#crypto, signedGenesis, state.network))
    if (signedGenesis && log && this.#accepts(signedGenesis, log)) await this.#adopt(signedGenesis)
  }

  #accepts(signedGenesis: SignedGenesis, log: Hash): boolean {
    const { rpc, state, followed } = this.#deps
    if (this.#pledged && this.#idOf(this.#pledged) === log) return true
    if (this.#plan?.founders.join() === foundersOf(signedGenesis.genesis).join()) return true
    const heard = new Map([...rpc.cards].map(([node, card]) => [node, card.log]))
    if (this.adopted === undefined) return isOfNetwork(signedGenesis, state, heard)
    const holders = [...heard.keys()].filter((node) => heard.get(node) === log)
    const full = fullNodesIn(state)
    const left = followed()?.deciders.filter((node) => full.includes(node))
    if (left === undefined) return false
    // Check both sets, because a node that is catching up knows only the few early members.
    return (left.length === 0 || hasHonest(holders, left)) && hasHonest(holders, full)
  }

  /**
   * Collects signatures one node at a time, so the later of two concurrent founders adopts the
   * earlier one's genesis.
   */
  async #gather(draft: LogGenesis, nodes: readonly NodeId[]): Promise<SignedGenesis> {
    let genesis = draft
    const pledges: Signed<Hash>[] = []
    for (const node of nodes) {
      const answer = await this.#deps.rpc.ask(node, { type: 'pledge', genesis }, SIGNED_GENESIS)
      const pledge = answer?.pledges[0]
      if (!answer || pledge?.signer !== node || !isSigned(this.#crypto, PLEDGE, pledge)) continue
      if (pledges.length === 0 && this.#fits(answer.genesis)) genesis = answer.genesis
      if (pledge.body === this.#idOf(genesis)) pledges.push(pledge)
    }
    return { genesis, pledges }
  }

  #adopt(signedGenesis: SignedGenesis): Promise<void> {
    return this.#serial.run(async () => {
      const { generation } = genesisDataOf(signedGenesis.genesis)
      if (generation <= this.#generation) return
      await writeHashedFile(this.#pathOf('charter'), SIGNED_GENESIS, signedGenesis)
      const log = this.#idOf(signedGenesis.genesis)
      this.adopted = { signedGenesis, log }
      this.#consent = undefined
      this.#deps.context.audit.append({ event: 'decisions:founded', detail: { log, generation } })
    })
  }

  async #seatOf(node: NodeId, { generation }: Plan): Promise<Seat | undefined> {
    const seat = await this.#deps.rpc.ask(node, { type: 'seat', generation }, SEAT)
    return seat?.signer === node && isSigned(this.#crypto, SEAT_BODY, seat) ? seat : undefined
  }

  #draft(
    { generation }: Plan,
    founders: readonly (Seat | NodeId)[],
    foundedAt: number,
  ): LogGenesis {
    const followed = this.#deps.followed()
    const last = followed?.decidedState ?? INITIAL_STATE
    const decidedState = founders.length < BFT_MEMBERS_MIN ? { ...last, mandate: undefined } : last
    return foundLog({
      name: this.#deps.state.network,
      founders,
      foundedAt,
      data: encode(GENESIS_DATA, { generation, decidedState }),
      ...(followed && { previous: followed.lastState() }),
    })
  }

  /** Returns whether this node would have drafted the same genesis. */
  #fits(genesis: LogGenesis): boolean {
    const plan = this.#plan
    const { founders, foundedAt } = genesis
    return (
      plan?.founders.join() === foundersOf(genesis).join() &&
      founders.filter((seat) => !isVacant(seat)).length >= quorumOf(founders.length) &&
      foundedAt <= this.#deps.context.clock.unixMs() + AHEAD_MS_MAX &&
      unlessRefused(() => checkLineage({ genesis, changes: [] })) !== undefined &&
      this.#idOf(genesis) === this.#idOf(this.#draft(plan, founders, foundedAt))
    )
  }

  get #plan(): Plan | undefined {
    const { context, state } = this.#deps
    if (this.#consent && context.clock.now() < this.#consent.until) return this.#consent
    if (this.adopted) return undefined
    return { generation: 1, founders: fullNodesIn(state).slice(0, MEMBERS_MAX) }
  }

  get #generation(): number {
    return this.adopted ? genesisDataOf(this.adopted.signedGenesis.genesis).generation : 0
  }

  #idOf(genesis: LogGenesis): Hash {
    return hashOf(this.#crypto, GENESIS, genesis)
  }

  #pathOf(name: string): string {
    return join(stateFolderOf(this.#deps.context), name)
  }
}
