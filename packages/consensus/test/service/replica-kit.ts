/** The members of a replicated state machine, with real signatures, on a virtual clock. */
import { createCrypto } from '@mycelium/identity'
import { createSeededRandom } from '@mycelium/simulator'
import { decodeNote } from '../../src/core/messages.ts'
import { foundLog, type Receipt } from '../../src/index.ts'
import type { StateMachineInit } from '../../src/service/service-types.ts'
import { StateMachine } from '../../src/service/state-machine.ts'
import { StateReplica, type ReplicaEvent } from '../../src/service/state-replica.ts'
import { Group } from '../group-kit.ts'

export type Rules = StateMachineInit<{ total: number }, number, number>

/** A total that never falls below zero. */
export const TOTAL: Rules = {
  initial: { total: 0 },
  approve: ({ total }, amount) => total + amount >= 0,
  apply: (state, amount) => (state.total += amount),
}

export class Replicas {
  readonly group: Group
  readonly all: StateReplica[] = []
  readonly rules: Rules[]
  readonly files: Map<string, Uint8Array>[]
  readonly events: ReplicaEvent[][]

  constructor(count: number, rules: Rules = TOTAL) {
    this.group = new Group(count)
    this.rules = this.group.machines.map(() => rules)
    this.files = this.group.machines.map(() => new Map())
    this.events = this.group.machines.map(() => [])
  }

  at(index: number): StateReplica {
    return this.all[index]!
  }

  /** Starts or restarts the given members, by default all, and connects them to the others. */
  async start(indexes: Iterable<number> = this.rules.keys()): Promise<this> {
    const { clock, machines } = this.group
    const draft = foundLog({
      name: 'test',
      founders: machines.map(({ node }) => node),
      foundedAt: 0,
    })
    const defer = (callback: () => void): void => void clock.schedule(0, callback)
    for (const index of indexes) {
      await this.stop(index)
      const { signer, transport, votes } = machines[index]!
      const files = this.files[index]!
      const machine = new StateMachine(
        this.rules[index] as StateMachineInit<unknown, unknown, unknown>,
      )
      this.all[index] = new StateReplica(
        {
          ...{ clock, random: createSeededRandom(index), signer, transport, votes },
          files: {
            read: async (name) => files.get(name),
            write: async (name, bytes) => void files.set(name, bytes),
          },
          platform: { crypto: createCrypto(), defer, snapshotHeights: 64 },
          emit: (...event) => void this.events[index]!.push(event),
        },
        { draft, machine, viewMs: 1_000 },
      )
      await this.at(index).start()
      const running = [...this.all.keys()].filter(
        (at) => this.all[at] && this.at(at).status.phase !== 'stopped',
      )
      this.link('connect', index, running)
    }
    await clock.advance(0)
    return this
  }

  async stop(index: number): Promise<void> {
    await this.all[index]?.stop()
    this.link('disconnect', index)
  }

  /** Stops a member and empties its directory. Returns the first height that it has not decided. */
  async wipe(index: number): Promise<number> {
    await this.stop(index)
    this.group.machines[index]!.votes = this.group.newVotes()
    this.files[index]!.clear()
    return Number(this.at(index).status.height) + 1
  }

  link(
    verb: 'connect' | 'disconnect',
    index: number,
    others: Iterable<number> = this.rules.keys(),
  ): void {
    const { group } = this
    for (const other of others) {
      if (other !== index) group.links[verb](group.node(index), group.node(other))
    }
  }

  submit(index: number, command: unknown): Promise<Receipt<unknown>> {
    return this.at(index).submit(JSON.stringify(command))
  }

  async ready(index: number): Promise<void> {
    await this.group.run(this.at(index).ready({}))
  }

  /** Returns the heights at which a member has signed a vote with its present directory. */
  votedAt(index: number): number[] {
    const { heights } = this.group.machines[index]!.votes
    const hasVote = (height: number): boolean =>
      height > 0 && heights[height]!.some((record) => decodeNote(record).type === 'vote')
    return [...heights.keys()].filter(hasVote)
  }
}
