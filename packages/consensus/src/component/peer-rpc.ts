/** What nodes tell each other beside the log: which log they follow, and what they approve. */
import type { Clock, Logger, MessageTransport, NodeId } from '@mycelium/interface'
import { GENESIS_DATA_BYTES_MAX, MEMBERS_MAX } from '../constants.ts'
import { GENESIS, type LogGenesis } from '../core/lineage.ts'
import { SEAT, type Seat } from '../core/members.ts'
import { type Codec, decode, encode, HASH, type Hash, integer, list } from '../wire.ts'
import { optional, struct, union } from '../wire.ts'
import { PROPOSALS_MAX } from './proposal.ts'

export const PEER_MESSAGE_BYTES = 2 * GENESIS_DATA_BYTES_MAX
/** A card is asked for again after so long: the word that it has changed may be lost. */
const CARD_MS = 30_000
/** The same for a node that did not answer. */
const SILENT_MS = 5_000
const ANSWER_MS = 5_000

/** What a node says of itself. */
export interface Card {
  readonly log: Hash | undefined
  /** Of its minutes. */
  readonly height: number
  readonly seat: Seat | undefined
  /** Ids of open proposals. */
  readonly approved: readonly Hash[]
  readonly rejected: readonly Hash[]
}

const IDS = list(HASH, MEMBERS_MAX * PROPOSALS_MAX)
export const CARD = struct<Card>({
  log: optional(HASH),
  height: integer(),
  seat: optional(SEAT),
  approved: IDS,
  rejected: IDS,
})

export type Question =
  | { readonly type: 'charter' }
  | { readonly type: 'proposal'; readonly id: Hash }
  | { readonly type: 'seat'; readonly generation: number }
  | { readonly type: 'pledge'; readonly genesis: LogGenesis }

type Asked = Question | { readonly type: 'card' }
export const ASKED = union<Asked>({
  card: {},
  charter: {},
  proposal: { id: HASH },
  seat: { generation: integer(1) },
  pledge: { genesis: GENESIS },
})

export interface PeerRpcDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly transport: MessageTransport
  readonly signal: AbortSignal
  readonly card: () => Card
  /** `undefined`: no. */
  readonly answer: (from: NodeId, question: Question) => Promise<Uint8Array | undefined>
  /** A card has come. The next one of this node waits for it. */
  readonly heard: (from: NodeId, card: Card) => Promise<void>
}

export class PeerRpc {
  readonly #deps: PeerRpcDeps
  readonly #cards = new Map<NodeId, Card>()
  readonly #dueAt = new Map<NodeId, number>()
  readonly #reading = new Map<NodeId, Promise<void>>()
  #told: Uint8Array = new Uint8Array()
  /** The transport took no word of the card for them, as just after they have refused a stream. */
  #untold: readonly NodeId[] = []

  constructor(deps: PeerRpcDeps) {
    this.#deps = deps
  }

  /** Of connected nodes that have answered, and of this one. */
  get cards(): ReadonlyMap<NodeId, Card> {
    return new Map([...this.#cards, [this.#deps.transport.self, this.#deps.card()]])
  }

  start(): void {
    const { transport, signal } = this.#deps
    const end = transport.handle((from, bytes) =>
      this.#answer(from, decode(ASKED, bytes, PEER_MESSAGE_BYTES)),
    )
    const changed = ({ detail: { from } }: { detail: { from: NodeId } }): void => {
      this.#dueAt.delete(from)
      this.#read(from)
    }
    const gone = ({ detail: { peer } }: { detail: { peer: NodeId } }): void => {
      this.#cards.delete(peer)
      this.#dueAt.delete(peer)
    }
    transport.addEventListener('message', changed, { signal })
    transport.addEventListener('peer:down', gone, { signal })
    signal.addEventListener('abort', end)
  }

  /** Tells all if the card of this node has changed, and reads those of `nodes` that are due. */
  look(nodes: readonly NodeId[]): void {
    const { transport, card } = this.#deps
    const own = encode(CARD, card())
    const isNews = Buffer.compare(own, this.#told) !== 0
    this.#told = own
    const peers = transport.peers()
    const due = peers.filter((peer) => isNews || this.#untold.includes(peer))
    this.#untold = due.filter((peer) => !transport.send(peer, Uint8Array.of(0)))
    for (const peer of peers) if (nodes.includes(peer)) this.#read(peer)
  }

  /** `undefined`: it says no, nothing, or nonsense. This node may be asked too. */
  async ask<Answer>(node: NodeId, asked: Asked, codec: Codec<Answer>): Promise<Answer | undefined> {
    const { transport, logger } = this.#deps
    // What fails here, as a full disk, is for the caller to tell.
    const own = node === transport.self ? await this.#answer(node, asked) : undefined
    const timeout = AbortSignal.timeout(ANSWER_MS)
    const signal = AbortSignal.any([this.#deps.signal, timeout])
    try {
      const bytes = own ?? (await transport.request(node, encode(ASKED, asked), { signal }))
      return bytes.length === 0 ? undefined : decode(codec, bytes, PEER_MESSAGE_BYTES)
    } catch (error) {
      logger.log('debug', 'no answer about decisions', { node, error, isLate: timeout.aborted })
      return undefined
    }
  }

  /** All cards are read again at the next look. */
  doubt(): void {
    this.#dueAt.clear()
  }

  /** After its signal has aborted. */
  async settled(): Promise<void> {
    await Promise.all(this.#reading.values())
  }

  async #answer(from: NodeId, asked: Asked): Promise<Uint8Array> {
    if (asked.type === 'card') return encode(CARD, this.#deps.card())
    return (await this.#deps.answer(from, asked)) ?? new Uint8Array()
  }

  #read(node: NodeId): void {
    const { clock, logger, signal, heard } = this.#deps
    const isDue = clock.now() >= (this.#dueAt.get(node) ?? -Infinity)
    if (!isDue || this.#reading.has(node) || signal.aborted) return
    this.#dueAt.set(node, clock.now() + SILENT_MS)
    const read = async (): Promise<void> => {
      const card = await this.ask(node, { type: 'card' }, CARD)
      if (card === undefined) return void this.#cards.delete(node)
      this.#cards.set(node, card)
      await heard(node, card)
      if (this.#dueAt.has(node)) this.#dueAt.set(node, clock.now() + CARD_MS)
    }
    const reading = read()
      .catch((error: unknown) => logger.log('warn', 'a card is not taken', { node, error }))
      .finally(() => {
        this.#reading.delete(node)
        // It has changed meanwhile.
        if (!this.#dueAt.has(node) && this.#deps.transport.peers().includes(node)) this.#read(node)
      })
    this.#reading.set(node, reading)
  }
}
