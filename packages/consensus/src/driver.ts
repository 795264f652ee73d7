/**
 * Connects a replica to its store, transport and timer. Nothing is sent before its turn is durable.
 */
import { areEqual, type Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import type { ConsensusDeps, ConsensusInit, ConsensusStatus } from './consensus-types.ts'
import { CONSENSUS_MESSAGE_BYTES, SNAPSHOT_BYTES, TURN_MESSAGES_MAX } from './constants.ts'
import type { Effect, Instant, ReplicaConfig } from './core/effects.ts'
import { Ledger } from './core/ledger.ts'
import type { LogGenesis } from './core/lineage.ts'
import { faultsMaxOf } from './core/members.ts'
import {
  decodeMessage,
  decodeNote,
  encodeMessage,
  encodeNote,
  type Message,
} from './core/messages.ts'
import { Replica, type Input } from './core/replica.ts'
import { RESULT_MARK } from './core/results/messages.ts'
import { unlessRefused } from './core/signed.ts'
import { VoteFolderError } from './errors.ts'
import { History } from './history.ts'
import type { Resolved } from './verifier-types.ts'
import type { StoredRecord, VoteStore } from './vote-store.ts'

/** The parts that a simulation replaces. */
export interface Platform {
  readonly crypto: Crypto
  /** Calls back once the currently due inputs have arrived, so they share a write and a batch. */
  readonly defer: (callback: () => void) => void
  readonly snapshotHeights: number
  /** The last user of each store. Two running members with one key would contradict each other. */
  readonly storesInUse?: WeakMap<VoteStore, Driver>
}

export type News = Exclude<Effect, { type: 'note' | 'send' | 'serve' }>

export interface Listener {
  /** Receives the events of one turn, once it is durable. */
  hear(news: readonly News[]): void
  fail(error: Error): void
}

export class Driver {
  replica: Replica
  /** The status as of the last durable turn. */
  status: ConsensusStatus
  readonly history: History
  readonly #deps: Resolved<ConsensusDeps>
  readonly #platform: Platform
  readonly #listener: Listener
  readonly #config: ReplicaConfig
  readonly #genesis: LogGenesis
  readonly #stopping = new AbortController()
  /** What each peer has sent in this turn. */
  readonly #received = new Map<NodeId, { count: number; bytes: number }>()
  /** The height from which each peer wants decisions. Peers are served one at a time. */
  readonly #asking = new Map<NodeId, number>()
  #serving: Promise<void> | undefined
  #turn: Promise<void> | undefined
  #isDue = false
  readonly #alarm: Alarm
  #snapshotHeight = 0
  #bytesSinceSnapshot = 0

  constructor(
    deps: Resolved<ConsensusDeps>,
    { genesis, viewMs }: Required<ConsensusInit>,
    platform: Platform,
    listener: Listener,
  ) {
    const { crypto } = platform
    const self = { node: deps.transport.self, signer: deps.signer }
    this.#deps = deps
    this.#platform = platform
    this.#listener = listener
    this.#genesis = genesis
    this.#alarm = new Alarm(() => this.#wake(), deps.clock)
    this.#config = { crypto, self, voteSigner: deps.votes.signer, viewMs }
    this.replica = new Replica(this.#config, new Ledger(crypto, genesis))
    this.history = new History(crypto, deps.votes, () => this.replica.ledger.roster)
    this.status = this.#status()
  }

  async start(): Promise<void> {
    const { transport, votes } = this.#deps
    const user = this.#platform.storesInUse?.get(votes)
    if (user !== undefined && !user.#stopping.signal.aborted) {
      throw new VoteFolderError('the vote store is in use: stop its other member')
    }
    this.#platform.storesInUse?.set(votes, this)
    await this.#restore()
    const { signal } = this.#stopping
    if (signal.aborted) return
    transport.addEventListener(
      'message',
      ({ detail }) => this.#receive(detail.from, detail.message),
      { signal },
    )
    for (const type of ['up', 'down'] as const) {
      transport.addEventListener(
        `peer:${type}`,
        ({ detail }) => this.step({ type, peer: detail.peer }),
        { signal },
      )
    }
    for (const peer of transport.peers()) this.step({ type: 'up', peer })
    this.#wake()
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#alarm[Symbol.dispose]()
    this.#asking.clear()
    await Promise.all([this.#turn, this.#serving])
  }

  step(input: Input): void {
    if (this.#stopping.signal.aborted) return
    try {
      this.replica.step(input, this.#now())
      this.#wake()
    } catch (error) {
      this.#fail(error)
    }
  }

  async #restore(): Promise<void> {
    const { votes, transport } = this.#deps
    const data = new TextEncoder().encode(`${transport.self} in log ${this.status.log}`)
    const [owner] = await votes.read(0)
    if (owner === undefined) await votes.append([{ height: 0, data }])
    else if (!areEqual(owner, data)) {
      throw new VoteFolderError(
        `the votes are those of ${new TextDecoder().decode(owner)}: ` +
          'give each node and log a directory of its own',
      )
    }
    const snapshot = await votes.readSnapshot()
    if (snapshot !== undefined) {
      const ledger = new Ledger(this.#platform.crypto, this.#genesis, snapshot)
      this.replica = new Replica(this.#config, ledger)
      this.#snapshotHeight = ledger.height
    }
    while (!this.#stopping.signal.aborted) {
      const records = await votes.read(this.replica.round.height)
      for (const { length } of records) this.#bytesSinceSnapshot += length
      if (!this.replica.restore(records.map(decodeNote))) break
    }
    this.status = this.#status()
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    if (bytes[0] === RESULT_MARK) return
    const received = this.#received.getOrInsertComputed(from, () => ({ count: 0, bytes: 0 }))
    this.#wake()
    received.count++
    received.bytes += bytes.length
    if (received.count > TURN_MESSAGES_MAX || received.bytes > 4 * CONSENSUS_MESSAGE_BYTES) return
    const message = unlessRefused(() => decodeMessage(bytes))
    if (message !== undefined) this.step({ type: 'message', from, message })
  }

  #wake(): void {
    if (this.#isDue) return
    this.#isDue = true
    if (this.#turn === undefined) this.#platform.defer(this.#beginTurn)
  }

  readonly #beginTurn = (): void => {
    if (this.#stopping.signal.aborted) return
    this.#isDue = false
    this.#received.clear()
    this.#turn = this.#runTurn().then(() => {
      this.#turn = undefined
      if (this.#isDue) this.#platform.defer(this.#beginTurn)
    }, this.#fail)
  }

  async #runTurn(): Promise<void> {
    const { votes } = this.#deps
    const effects = this.replica.endTurn(this.#now())
    const status = this.#status()
    const records: StoredRecord[] = []
    for (const effect of effects) {
      if (effect.type === 'note')
        records.push({ height: effect.height, data: encodeNote(effect.note) })
    }
    const snapshot = this.#snapshotAfter(records)
    this.#alarm.set(this.replica.nextDeadline())
    await (records.length > 0 ? votes.append(records) : undefined)
    if (this.#stopping.signal.aborted) return
    this.status = status
    const news: News[] = []
    for (const effect of effects) {
      if (effect.type === 'send') this.#send(effect.to, effect.message)
      else if (effect.type === 'serve') this.#asking.set(effect.to, effect.height)
      else if (effect.type !== 'note') news.push(effect)
    }
    if (this.#asking.size > 0) this.#serving ??= this.#serve().catch(this.#fail)
    this.#listener.hear(news)
    if (snapshot !== undefined) await votes.writeSnapshot(snapshot)
  }

  #snapshotAfter(records: readonly StoredRecord[]): Uint8Array | undefined {
    const { ledger } = this.replica
    for (const { data } of records) this.#bytesSinceSnapshot += data.length
    const heightsMax =
      this.#bytesSinceSnapshot < SNAPSHOT_BYTES ? this.#platform.snapshotHeights : 1
    if (ledger.height - this.#snapshotHeight < heightsMax) return undefined
    this.#snapshotHeight = ledger.height
    this.#bytesSinceSnapshot = 0
    return ledger.snapshot()
  }

  async #serve(): Promise<void> {
    for (const [to, first] of this.#asking) {
      this.#asking.delete(to)
      const message = await this.history.answer({ first, last: Number(this.status.height) })
      if (!this.#stopping.signal.aborted) this.#send([to], message)
    }
    this.#serving = undefined
  }

  #send(to: readonly NodeId[], message: Message): void {
    const bytes = encodeMessage(message)
    for (const peer of to) this.#deps.transport.send(peer, bytes)
  }

  readonly #fail = (error: unknown): void => {
    if (this.#stopping.signal.aborted) return
    this.#stopping.abort()
    this.#listener.fail(error as Error)
  }

  #now(): Instant {
    const { clock } = this.#deps
    return { monotonicMs: clock.now(), unixMs: clock.unixMs() }
  }

  #status(): ConsensusStatus {
    const { ledger, round } = this.replica
    const { members, seats, quorum } = ledger
    const withoutVote = members.includes(this.#config.self.node) ? 'unseated' : 'follower'
    return {
      log: ledger.roster.log,
      height: BigInt(ledger.height),
      view: round.view,
      role: round.isSeated ? 'member' : withoutVote,
      members,
      seats,
      quorum,
      liarsMax: faultsMaxOf(members.length),
    }
  }
}
