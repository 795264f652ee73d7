/**
 * Simulates the members of `replicate` with real leases, above a model of the checkpoints. Paths
 * fall silent or refuse connections, so holders also seize the lease from primaries that are alive,
 * cut off from the leases, and unaware of time. Meanwhile one member after the other is killed,
 * each as soon as the last one is `ready` again.
 *
 * Every answer must continue all earlier ones. With a standby, the memory must never be reset.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { createMemoryLeases, type MemoryLeaseClient } from '@mycelium/lease/testing'
import {
  createCoverage,
  createSeededRandom,
  createTrace,
  createVirtualClock,
  type SimulationResult,
} from '@mycelium/simulator'
import type { Draft, ReplicatedMemory } from '../src/index.ts'
import { resolveOptions } from '../src/replicated/config.ts'
import { Member } from '../src/replicated/member.ts'
import { ModelNetwork } from './model-channels.ts'
import { modelLeases, type TakeoverBug } from './model-leases.ts'
import { IMAGE_BYTES, modelReplication } from './model-replication.ts'

export const name = 'takeover'

const FAULTS_MS = 12_000
const CALM_MS = 20_000
const TTL_MS = 2_000
const FAULT_MS_MAX = 2_500
const EXPECTED = /^ERR_(?:RAM_(?:CLOSED|NOT_PRIMARY|OUTCOME_UNKNOWN)|LEASE_CLOSED)$/

interface Process {
  readonly id: NodeId
  readonly memory: ReplicatedMemory
  readonly client: MemoryLeaseClient
  readonly faults: { isClockStopped: boolean }
}

/** A state of the memory. `rank` orders the states, and `stamp` names the update that made it. */
interface State {
  readonly rank: number
  readonly stamp: number
}

class Cluster {
  readonly clock = createVirtualClock()
  readonly coverage = createCoverage()
  readonly trace = createTrace()
  readonly failures: unknown[] = []
  readonly calm = new AbortController()
  readonly processes = new Map<NodeId, Process>()
  /** The rank of the newest state that an answer has shown. */
  highest = 0
  readonly #random: ReturnType<typeof createSeededRandom>
  readonly #bug: TakeoverBug | undefined
  readonly #grantor = createMemoryLeases({ clock: this.clock })
  readonly #network: ModelNetwork
  readonly #standbysMin: number
  readonly #ids: readonly NodeId[]
  readonly #stamps = new Map<number, number>()
  #lastStamp = 0

  constructor(seed: number, bug: TakeoverBug | undefined) {
    const random = (this.#random = createSeededRandom(seed))
    this.#bug = bug
    this.#network = new ModelNetwork(this.clock, random.fork('network'))
    this.#ids = ['a', 'b', 'c', 'd'].slice(0, 3 + random.below(2)) as NodeId[]
    this.#standbysMin = [0, 1, 1, 2][random.below(4)] ?? 1
    for (const id of this.#ids) this.#start(id)
    const faults = [this.#cutPaths, this.#cutPaths, this.#cutLeases, this.#restartInTurn]
    for (const fault of faults) if (random.below(4) > 0) this.#spawn(fault.call(this))
  }

  #spawn(work: Promise<void>): void {
    work.catch((error: unknown) => this.failures.push(error))
  }

  #sleep(msMax: number): Promise<void> {
    return pause(1 + this.#random.below(msMax), new AbortController().signal, this.clock)
  }

  #anyProcess(): Process {
    const all = [...this.processes.values()]
    const primary = this.#random.below(2) === 0 && all.find((one) => one.memory.role === 'primary')
    return primary || all[this.#random.below(all.length)]!
  }

  #start(id: NodeId): Process {
    const { clock } = this
    const client = this.#grantor.createClient(id)
    const faults = { isClockStopped: false }
    const leases = modelLeases(client.leases, {
      bug: this.#bug,
      delay: () => this.#sleep(this.#random.below(8) === 0 ? 200 : 10),
      isClockStopped: () => faults.isClockStopped,
      seized: () => {
        const isAlive = [...this.processes.values()].some((one) => one.memory.role === 'primary')
        this.coverage.hit(isAlive ? 'seized from a live primary' : 'seized from a dead primary')
      },
    })
    const cluster = { self: id, clock, leases, channels: this.#network.providerOf(id) }
    const terms = { standbysMin: this.#standbysMin, ttlMs: TTL_MS, whenLost: 'reset' } as const
    const config = resolveOptions({ cluster, name: 'sim', bytes: IMAGE_BYTES, ...terms })
    const replication = modelReplication(clock, this.#random)
    const memory = new Member({ ...config, replication }, () => {})
    memory.addEventListener('reset', () => {
      this.coverage.hit('reset')
      if (this.#standbysMin > 0) this.failures.push(new Error('a rolling restart lost the memory'))
    })
    memory.addEventListener('retrying', ({ detail: { reason } }) => {
      if ('code' in reason && reason.code === 'ERR_LEASE_LOST') this.coverage.hit('lease lost')
    })
    const process = { id, memory, client, faults }
    this.processes.set(id, process)
    this.#spawn(this.#call(memory))
    return process
  }

  async #call(memory: ReplicatedMemory): Promise<void> {
    while (memory.role !== 'closed') {
      try {
        await memory.becomePrimary()
        await this.#sleep(60)
        const [floor, isUpdate] = [this.highest, this.#random.below(3) > 0]
        const run = (draft: Draft): State[] => {
          const words = draft.view(Uint32Array, 0, 2)
          const stateOf = (): State => ({ rank: memory.resets * 1e6 + words[0]!, stamp: words[1]! })
          const before = stateOf()
          if (isUpdate) words.set([words[0]! + 1, ++this.#lastStamp])
          return [before, stateOf()]
        }
        this.#check(floor, await (isUpdate ? memory.update(run) : memory.read(run)))
      } catch (error) {
        const { code = '' } = error as NodeJS.ErrnoException
        if (!EXPECTED.test(code)) throw error
        this.coverage.hit(code)
      }
    }
  }

  /** Checks the states that a call has seen. `floor` was the highest rank when it began. */
  #check(floor: number, states: readonly State[]): void {
    for (const { rank, stamp } of states) {
      assert.ok(rank >= floor, `an answer shows state ${rank} after ${floor}`)
      assert.equal(this.#stamps.get(rank) ?? stamp, stamp, `two answers differ on state ${rank}`)
      this.#stamps.set(rank, stamp)
      this.highest = Math.max(this.highest, rank)
      this.trace.add(`${this.clock.now()} ${rank} ${stamp}`)
    }
    this.coverage.hit('answers')
  }

  async #cutPaths(): Promise<void> {
    for (; !this.calm.signal.aborted; await this.#sleep(FAULT_MS_MAX / 2)) {
      const ends = [this.#anyProcess().id, this.#anyProcess().id] as const
      this.#network.setFault(...ends, this.#random.below(3) === 0 ? 'silent' : 'refusing')
      await this.#sleep(FAULT_MS_MAX / 2)
      this.#network.setFault(...ends, undefined)
    }
  }

  async #cutLeases(): Promise<void> {
    for (; !this.calm.signal.aborted; await this.#sleep(FAULT_MS_MAX)) {
      const { client, faults } = this.#anyProcess()
      faults.isClockStopped = this.#random.below(2) === 0
      client.setConnected(false)
      await this.#sleep(2 * FAULT_MS_MAX)
      faults.isClockStopped = false
      client.setConnected(true)
    }
  }

  async #restartInTurn(): Promise<void> {
    await Promise.all([...this.processes.values()].map(({ memory }) => memory.ready()))
    while (!this.calm.signal.aborted) {
      const { id, memory, client } = this.#anyProcess()
      client.setConnected(false)
      this.#network.kill(id)
      this.#spawn(client.leases.stop().then(() => memory.close()))
      await this.#sleep(500)
      await this.#start(id).memory.ready()
      this.coverage.hit('restarts')
    }
  }
}

/** @param bug - a known bug to inject; the simulation must then throw for some seeds */
export async function simulate(seed: number, bug?: TakeoverBug): Promise<SimulationResult> {
  const cluster = new Cluster(seed, bug)
  const { clock, failures, processes } = cluster
  await clock.advance(FAULTS_MS)
  cluster.calm.abort()
  const [highest, end] = [cluster.highest, clock.now() + CALM_MS]
  const isWell = (): boolean =>
    cluster.highest > highest &&
    [...processes.values()].every(({ memory }) => ['primary', 'standby'].includes(memory.role))
  await clock.runUntil(() => failures.length > 0 || isWell() || clock.now() > end)
  if (failures.length > 0) throw failures[0]
  assert.ok(isWell(), 'the members have not recovered after the faults')
  const { trace, coverage } = cluster
  return { traceHash: trace.hash, coverage: coverage.counts, virtualMs: clock.now() }
}
