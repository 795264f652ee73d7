/** The RPC between nodes outside the log: which log each follows, and what it approves. */
import { type PeerDeclaration, PeerRequest, type PeerRequestDeps } from '@mycelium/component/peers'
import type { Logger, MessageTransport, NodeId } from '@mycelium/interface'
import { GENESIS_DATA_BYTES_MAX, MEMBERS_MAX } from '../constants.ts'
import { GENESIS, type LogGenesis } from '../core/lineage.ts'
import { SEAT, type Seat } from '../core/members.ts'
import { type Codec, decode, encode, HASH, type Hash, integer, list } from '../wire.ts'
import { optional, struct, union } from '../wire.ts'
import { PROPOSALS_MAX } from './proposal.ts'

export const PEER_MESSAGE_BYTES = 2 * GENESIS_DATA_BYTES_MAX
/** How often a status card is fetched again, because a change notification may be lost. */
const CARD_MS = 30_000
/** The same interval for a node that did not respond. */
const SILENT_MS = 5_000

/** The status that a node publishes about itself. */
export interface Card {
  readonly log: Hash | undefined
  /** The height of its saved progress. */
  readonly height: number
  readonly seat: Seat | undefined
  /** The ids of the open proposals that it approves. */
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

export type LobbyRequest =
  | { readonly type: 'charter' }
  | { readonly type: 'proposal'; readonly id: Hash }
  | { readonly type: 'seat'; readonly generation: number }
  | { readonly type: 'pledge'; readonly genesis: LogGenesis }

type Asked = LobbyRequest | { readonly type: 'card' }
export const ASKED = union<Asked>({
  card: {},
  charter: {},
  proposal: { id: HASH },
  seat: { generation: integer(1) },
  pledge: { genesis: GENESIS },
})

const LOBBY = new PeerRequest<Asked, Uint8Array>({
  name: 'consensus-lobby',
  summary: 'ask for the open proposals, and for the seat and votes of the node',
  callers: 'members',
  request: {
    encode: (asked: Asked) => encode(ASKED, asked),
    decode: (bytes: Uint8Array) => decode(ASKED, bytes, PEER_MESSAGE_BYTES),
  },
  // Each request has its own format of response.
  response: { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes },
  limits: { messageBytesMax: PEER_MESSAGE_BYTES },
  timeoutMs: 5_000,
})

export const PEERS: readonly PeerDeclaration[] = [
  LOBBY,
  {
    carrier: 'transport',
    spec: {
      name: 'consensus',
      summary: 'send the signed proposals and votes of decisions',
      callers: 'members',
    },
  },
]

export interface PeerRpcDeps extends PeerRequestDeps {
  readonly logger: Logger
  readonly signal: AbortSignal
  readonly card: () => Card
  /** Handles a request. `undefined` declines it. */
  readonly answer: (from: NodeId, request: LobbyRequest) => Promise<Uint8Array | undefined>
  /** Handles a node's card. The next card from that node is not fetched until it resolves. */
  readonly heard: (from: NodeId, card: Card) => Promise<void>
}

export class PeerRpc {
  readonly #deps: PeerRpcDeps
  readonly #transport: MessageTransport
  readonly #cards = new Map<NodeId, Card>()
  readonly #dueAt = new Map<NodeId, number>()
  readonly #reading = new Map<NodeId, Promise<void>>()
  #told: Uint8Array = new Uint8Array()
  /**
   * The peers that the transport could not notify, for example just after they refused a stream.
   */
  #untold: readonly NodeId[] = []

  constructor(deps: PeerRpcDeps) {
    this.#deps = deps
    this.#transport = LOBBY.transportOf(deps)
  }

  /** The cards of this node and of the connected nodes that have responded. */
  get cards(): ReadonlyMap<NodeId, Card> {
    return new Map([...this.#cards, [this.#transport.self, this.#deps.card()]])
  }

  start(): void {
    const [transport, { signal }] = [this.#transport, this.#deps]
    const served = LOBBY.serve(this.#deps, (asked, { from }) => this.#answer(from, asked))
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
    signal.addEventListener('abort', () => served[Symbol.dispose]())
  }

  /** Notifies all peers if this node's card has changed, and fetches the due cards of `nodes`. */
  poll(nodes: readonly NodeId[]): void {
    const [transport, { card }] = [this.#transport, this.#deps]
    const own = encode(CARD, card())
    const isNews = Buffer.compare(own, this.#told) !== 0
    this.#told = own
    const peers = transport.peers()
    const due = peers.filter((peer) => isNews || this.#untold.includes(peer))
    this.#untold = due.filter((peer) => !transport.send(peer, Uint8Array.of(0)))
    const wanted = new Set(nodes)
    for (const peer of peers) if (wanted.has(peer)) this.#read(peer)
  }

  /**
   * Sends a request to a node, which may be this one. Returns undefined if it declines, does not
   * respond, or sends an invalid response.
   */
  async ask<Answer>(node: NodeId, asked: Asked, codec: Codec<Answer>): Promise<Answer | undefined> {
    const { logger, signal } = this.#deps
    // A local failure, such as a full disk, is thrown for the caller to report.
    const own = node === this.#transport.self ? await this.#answer(node, asked) : undefined
    try {
      const bytes = own ?? (await LOBBY.ask(this.#deps, node, asked, { signal }))
      return bytes.length === 0 ? undefined : decode(codec, bytes, PEER_MESSAGE_BYTES)
    } catch (error) {
      logger.log('debug', 'no answer about decisions', { node, error })
      return undefined
    }
  }

  /** Marks all cards as stale, so the next poll fetches them again. */
  invalidateCards(): void {
    this.#dueAt.clear()
  }

  /** Waits for pending fetches. Call it after the signal has aborted. */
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
      .catch((error: unknown) =>
        logger.log('warn', 'a status card was not processed', { node, error }),
      )
      .finally(() => {
        this.#reading.delete(node)
        // The card changed meanwhile.
        if (!this.#dueAt.has(node) && this.#transport.peers().includes(node)) this.#read(node)
      })
    this.#reading.set(node, reading)
  }
}
