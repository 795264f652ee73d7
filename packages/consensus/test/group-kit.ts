/** Members and followers with real signatures, on a virtual clock. */
import { createCrypto, createSigner, nodeIdOf, type Signer } from '@mycelium/identity'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { createMemoryTransports, type MemoryTransports } from '@mycelium/interface/testing'
import { createSeededRandom, createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { MemoryVotes } from '../sim/memory-votes.ts'
import { Member } from '../src/consensus.ts'
import { VOTE } from '../src/core/certificate.ts'
import { votesEvidenceOf } from '../src/core/evidence.ts'
import { sign } from '../src/core/signed.ts'
import { CONSENSUS_MESSAGE_BYTES, createSeat, foundLog } from '../src/index.ts'
import type {
  Change,
  Consensus,
  ConsensusDeps,
  Evidence,
  LogGenesis,
  Signed,
  Vote,
} from '../src/index.ts'

export const change = (key: string, byte = 0): Change => ({ key, data: Uint8Array.of(byte) })
export const code = (what: string): { code: string } => ({ code: `ERR_CONSENSUS_${what}` })

export interface Machine {
  readonly node: NodeId
  readonly signer: Signer
  readonly transport: MessageTransport
  votes: MemoryVotes
  approve: NonNullable<ConsensusDeps['approve']>
  output: number
  skewMs: number
  consensus?: Consensus
}

export class Group {
  readonly clock: VirtualClock = createVirtualClock()
  readonly links: MemoryTransports
  /** The machines, founders first, in the order of their ids. */
  readonly machines: readonly Machine[]
  genesis: LogGenesis
  snapshotHeights = 4
  readonly #random = createSeededRandom(1)

  constructor(founders: number, followers = 0) {
    const keys = Array.from({ length: founders + followers }, () =>
      createSigner(this.#random.bytes(32)),
    )
      .map((signer) => ({ signer, node: nodeIdOf(signer.publicKey) }))
      .sort((one, other) => (one.node < other.node ? -1 : 1))
    const limits = { messageBytesMax: CONSENSUS_MESSAGE_BYTES, queueMax: 4_096 }
    this.links = createMemoryTransports(
      this,
      keys.map(({ node }) => node),
      limits,
    )
    this.machines = keys.map((key, index) => ({
      ...key,
      transport: this.links.transports[index]!,
      votes: this.newVotes(),
      approve: async () => true,
      output: 1,
      skewMs: 0,
    }))
    const seats = this.machines.slice(0, founders).map(createSeat)
    this.genesis = foundLog({ name: 'test', founders: seats, foundedAt: this.clock.unixMs() })
  }

  newVotes(): MemoryVotes {
    return new MemoryVotes(createSigner(this.#random.bytes(32)))
  }

  at(index: number): Consensus {
    return this.machines[index]!.consensus!
  }

  node(index: number): NodeId {
    return this.machines[index]!.node
  }

  /** Starts or restarts the given machines, by default all. */
  async start(indexes: Iterable<number> = this.machines.keys()): Promise<this> {
    for (const index of indexes) {
      const machine = this.machines[index]!
      await machine.consensus?.stop()
      const clock = {
        now: () => this.clock.now(),
        unixMs: () => this.clock.unixMs() + machine.skewMs,
        schedule: this.clock.schedule.bind(this.clock),
      }
      const deps: ConsensusDeps = {
        ...machine,
        clock,
        random: this.#random,
        approve: (...args) => machine.approve(...args),
        compute: async () => Uint8Array.of(machine.output),
      }
      const defer = (callback: () => void): void => void clock.schedule(0, callback)
      machine.consensus = new Member(deps, this, {
        crypto: createCrypto(),
        defer,
        snapshotHeights: this.snapshotHeights,
      })
      await machine.consensus.start()
    }
    await this.clock.advance(0)
    return this
  }

  /** Advances time until the promise settles and everything due by then has run. */
  async run<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => (isSettled = true))
    await this.clock.runUntil(() => isSettled, { stepsMax: 20_000 })
    await this.clock.advance(0)
    return await promise
  }

  vote(index: number, said: Partial<Vote>): Signed<Vote> {
    const { node, votes } = this.machines[index]!
    const { log } = this.at(0).status
    const vote: Vote = { log, height: 1, view: 1, kind: 'finalize', value: log, ...said }
    return sign({ node, signer: votes.signer }, VOTE, vote)
  }

  /** Returns two conflicting votes of a member. */
  lie(index: number, said: Partial<Vote> = {}): Evidence {
    const other = this.vote(index, { ...said, kind: 'nullify', value: undefined })
    return votesEvidenceOf(createCrypto(), this.vote(index, said), other)
  }
}
