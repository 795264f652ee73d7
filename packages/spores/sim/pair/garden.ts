/** The machines and witnesses of one seed. The first machine has created the group. */
import assert from 'node:assert/strict'
import { MemoryStorage } from '@mycelium/raft'
import type { World } from '@mycelium/simulator'
import type { MembersChange } from '../../src/core/protocol/model.ts'
import { PrimaryState } from '../../src/core/state/primary-state.ts'
import { pairWords } from '../../src/core/witness/status-words.ts'
import { isWitness } from '../../src/core/witness/witness-names.ts'
import { writeLog } from '../sim-log.ts'
import { Judge } from './judge.ts'
import { LOG_FILE, Machine, type MachineDeps } from './machine.ts'
import { SimWitness } from './sim-witness.ts'

export interface GardenInit extends Pick<MachineDeps, 'hasProbes' | 'syncMsMax' | 'loadMsMax'> {
  readonly hasSpare: boolean
}

const POLL_INTERVAL_MS = 50

export class Garden {
  readonly world: World
  readonly judge: Judge
  readonly places: readonly [SimWitness, SimWitness]
  /** The machines, which are not started at first. */
  readonly machines: readonly [Machine, Machine, ...Machine[]]
  /** True while links are cut. Probes fail then, even if only one direction is cut. */
  isParted = false

  constructor(world: World, init: GardenInit) {
    const judge = new Judge(world.coverage)
    const place = (id: string): SimWitness =>
      new SimWitness(world, id, (...all) => judge.created(...all))
    this.world = world
    this.judge = judge
    this.places = [place('nas'), place('bucket')]
    const nodes: MachineDeps['nodes'] = () => this.machines.map(({ node }) => node)
    const isReachable: MachineDeps['isReachable'] = (node) =>
      !this.isParted && this.machines.some((one) => one.node === node && one.life !== undefined)
    const deps = { ...init, world, judge, places: this.places, nodes, isReachable }
    const founder = new Machine(deps, 1)
    this.machines = [
      founder,
      new Machine(deps, 2),
      ...(init.hasSpare ? [new Machine(deps, 3)] : []),
    ]
    const none = { votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
    const snapshot = {
      id: { term: 1, index: 1 },
      membership: { voters: [founder.raftId], ...none },
      data: Buffer.concat([...new PrimaryState().capture()]),
    }
    writeLog(founder.disk, LOG_FILE, new MemoryStorage({ snapshot }))
  }

  get leader(): Machine | undefined {
    return this.machines.find(({ life }) => life?.replica.raft.state.role === 'leader')
  }

  /** The voters according to the leader. */
  get voters(): readonly string[] {
    return this.leader?.life?.replica.raft.status().membership.voters ?? []
  }

  get third(): string | undefined {
    return this.voters.find(isWitness)
  }

  /** Cuts all links between the machines. */
  part(): void {
    this.isParted = true
    this.world.network.partition([])
  }

  mend(): void {
    this.isParted = false
    this.world.network.heal()
  }

  async run(ms: number): Promise<void> {
    await this.world.clock.advance(ms)
    this.judge.check()
  }

  async until(what: string, isSo: () => boolean, msMax = 60_000): Promise<void> {
    for (let ms = 0; !isSo(); ms += POLL_INTERVAL_MS) {
      if (ms >= msMax) assert.fail(`not within ${msMax} ms: ${what}\n${this.#describe()}`)
      await this.run(POLL_INTERVAL_MS)
    }
  }

  /** Advances time until the promise settles. */
  async during<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const settle = (): void => void (isSettled = true)
    promise.then(settle, settle)
    await this.until('an answer', () => isSettled)
    return await promise
  }

  /** Runs until both voters report that either may fail. */
  async whole(msMax?: number): Promise<{ readonly leader: Machine; readonly follower: Machine }> {
    const sure = (): Machine[] =>
      this.machines.filter((one) => this.voters.includes(one.raftId) && one.standing?.mayDie[1])
    await this.until('either may die', () => sure().length === 2, msMax)
    const { leader } = this
    const follower = sure().find((one) => one !== leader)
    assert.ok(leader !== undefined && follower !== undefined)
    return { leader, follower }
  }

  /** Runs until this machine has acknowledged a write made after this call. */
  async writes(machine: Machine, msMax?: number): Promise<void> {
    const from = this.world.clock.now()
    await this.until('a write is answered', () => machine.wroteAt > from, msMax)
  }

  async checkPlaces(asked: readonly Machine[] = this.machines): Promise<void> {
    await this.during(Promise.all(asked.map(async ({ life }) => life?.replica.witnesses?.check())))
  }

  /**
   * Pins all machines but this one as voters. Returns false if not all of the changes were stored.
   */
  async bench(benched: Machine | undefined): Promise<boolean> {
    const requests = this.machines.map((one) => {
      const change: MembersChange = { type: one === benched ? 'demote' : 'add', node: one.node }
      return { type: 'change-members' as const, change }
    })
    const answers = await this.leader?.life?.replica.server
      .ask(requests, new AbortController())
      .catch(() => {})
    return answers?.every(({ type }) => type === 'done') ?? false
  }

  #describe(): string {
    const lines = this.machines.map(({ node, life, standing }) => {
      const status = JSON.stringify(life?.replica.raft.status())
      return `${node}: ${standing && pairWords(standing)}\n  ${status}`
    })
    return lines.join('\n')
  }
}
