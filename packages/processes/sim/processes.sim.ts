/**
 * Five hosts run a pipeline of three echoing processes, of which the first also serves connections.
 * Nodes lose power or their disks, fall silent and miscompute, and replicas move. Each client must
 * get back exactly what it has sent, and only a node that has miscomputed may be outvoted.
 */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { createMemoryTransports, type MemoryTransports } from '@mycelium/interface/testing'
import {
  createCoverage,
  createSeededRandom,
  createTrace,
  createVirtualClock,
  type SimulationResult,
} from '@mycelium/simulator'
import { nodesOf } from '../src/core/definition.ts'
import { ProcessConflictError, ProcessUnavailableError } from '../src/errors.ts'
import { createMemoryProcessTable } from '../src/testing.ts'
import { CORRUPTIONS } from './echo-program.ts'
import { SimNode, type SimWorld } from './sim-node.ts'

export const name = 'processes'

const HOSTS = ['b', 'c', 'd', 'e', 'f'] as NodeId[]
const PIPELINE = ['first', 'second', 'third'] as const
const FAULTS = ['power', 'disk', 'silence', 'move', 'blackout', 'miscompute', 'miscompute'] as const
const FAULT_COUNT = 6
const VIRTUAL_MS_MAX = 240_000

class Scenario {
  readonly #world: SimWorld
  readonly #network: MemoryTransports
  /** The node of the clients, which has no replica and never fails. */
  readonly #entrance: SimNode
  readonly #hosts: readonly SimNode[]
  /** The one node that miscomputes. */
  readonly #faulty: SimNode
  readonly #outvoted = new Set<NodeId>()
  readonly #ended = new AbortController()
  readonly #chunksPerLarge: number
  /** The number of wrong states. Each client then sends enough to cause a snapshot. */
  #wrongStates = 0
  #isCalm = false

  constructor(base: Pick<SimWorld, 'clock' | 'random' | 'coverage' | 'trace'>) {
    const room = { replicasMax: 32, memoryBytesMax: Infinity, isLastResort: false }
    this.#network = createMemoryTransports(base, ['a' as NodeId, ...HOSTS], {
      messageBytesMax: 2 ** 18,
    })
    const { transports } = this.#network
    this.#world = {
      ...base,
      table: createMemoryProcessTable(),
      silent: new Set(),
      lossPerMille: 0,
      policy: {
        candidates: () => transports[0]!.peers().map((node) => ({ node, ...room })),
        report: (_, { node, subject }) => {
          if (!this.#outvoted.has(node)) base.coverage.hit(`outvoted by ${subject}`)
          this.#outvoted.add(node)
        },
        isDistrusted: (node) => this.#outvoted.has(node),
      },
    }
    const [entrance, ...hosts] = transports.map((one) => new SimNode(this.#world, one))
    this.#entrance = entrance!
    this.#hosts = hosts
    this.#faulty = this.#pick(hosts)
    this.#chunksPerLarge = this.#pick([8, 100, 100])
  }

  async run(): Promise<void> {
    const world = this.#world
    for (const node of [this.#entrance, ...this.#hosts]) await node.boot()
    for (const index of [2, 1, 0]) {
      const to = PIPELINE[index + 1]
      const spec = { name: PIPELINE[index]!, module: Uint8Array.of(0), listens: true }
      await this.#entrance.host.run({ ...spec, pipe: to && { to, closes: true } })
    }
    world.lossPerMille = this.#pick([0, 2, 20])
    const connections = Promise.all([this.#converse(Infinity), this.#converse(3)])
    await Promise.all([this.#injectFaults(), connections, this.#usePipeline(connections)])
    for (const process of PIPELINE) await this.#entrance.host.kill(process)
    await this.#sleep(5_000)
    assert.ok(
      this.#hosts.every(({ disk }) => disk.size === 0),
      'files of a killed process remain',
    )
    assert.ok(
      [...this.#outvoted].every((id) => id === this.#faulty.id),
      'a sound node was outvoted',
    )
  }

  /** Yields random chunks until the faults are over. A few are larger than a window. */
  async *#chunks(sent: Uint8Array[], countMax: number): AsyncIterable<Uint8Array> {
    const { random } = this.#world
    let wrongStates = this.#wrongStates
    while (!this.#isCalm && sent.length < countMax) {
      const extra = wrongStates < this.#wrongStates ? 2 ** 21 : 0
      wrongStates = this.#wrongStates
      const length =
        extra + 1 + random.below(random.below(this.#chunksPerLarge) === 0 ? 700_000 : 50)
      sent.push(Buffer.alloc(length, Buffer.from(random.bytes(30)).toString('hex').slice(1)))
      yield sent.at(-1)!
      await this.#sleep(random.below(600))
    }
  }

  async #converse(chunksPerConnection: number): Promise<void> {
    while (!this.#isCalm) {
      const sent: Uint8Array[] = []
      const connection = this.#entrance.host.connect('first')
      const echo = await buffer(
        Readable.from(this.#chunks(sent, chunksPerConnection)).pipe(connection),
      )
      assert.ok(echo.equals(Buffer.concat(sent)), 'a connection got other bytes than it sent')
      this.#world.trace.add(`${this.#world.clock.now()} echoed ${echo.length}`)
    }
  }

  async #usePipeline(connections: Promise<unknown>): Promise<void> {
    const [{ host }, sent, received] = [this.#entrance, [] as Uint8Array[], [] as Uint8Array[]]
    const output = (bytes: Uint8Array): void => void received.push(bytes)
    const chunks = this.#chunks(sent, Infinity)
    const attached = this.#sleep(2_000)
    async function* input(): AsyncIterable<Uint8Array> {
      await attached
      yield* chunks
      await connections
    }
    const exits = await Promise.all([
      host.attach('third', { output, atEnd: 'follow' }),
      host.attach('first', { input: input(), output, atEnd: 'close' }),
    ])
    assert.ok(Buffer.concat(received).equals(Buffer.concat(sent)), 'the pipeline changed the bytes')
    assert.ok(
      exits.every((exit) => exit?.code === 0),
      'a process has a wrong exit code',
    )
  }

  async #injectFaults(): Promise<void> {
    const { random, coverage, trace, clock, silent } = this.#world
    await this.#sleep(2_000)
    for (let count = 0; count < FAULT_COUNT; count++) {
      const [fault, node] = [this.#pick(FAULTS), this.#pick(this.#hosts)]
      coverage.hit(fault)
      trace.add(`${clock.now()} ${fault} ${node.id}`)
      if (fault === 'move') await Promise.race([this.#move(), this.#sleep(random.below(1_000))])
      else if (fault === 'blackout') await Promise.all(this.#hosts.map((one) => this.#reboot(one)))
      else if (fault === 'power') await this.#reboot(node)
      else if (fault === 'disk') {
        // Data survives the loss of one disk at a time.
        await this.#untilHealthy()
        await this.#reboot(node, () => node.disk.clear())
        await this.#untilHealthy()
      } else if (fault === 'silence') {
        silent.add(node.id)
        await this.#sleep(random.below(6_000))
        silent.clear()
      } else {
        const how = this.#pick(CORRUPTIONS)
        if (how === 'state') this.#wrongStates++
        for (const program of this.#faulty.programs) if (!program.isOver) program.corrupt(how)
      }
      await this.#sleep(random.below(1_500))
    }
    await this.#untilHealthy()
    this.#isCalm = true
  }

  async #reboot(node: SimNode, meanwhile?: () => void): Promise<void> {
    const others = [this.#entrance, ...this.#hosts].filter((one) => one !== node)
    const off = node.losePower()
    for (const { id } of others) this.#network.disconnect(node.id, id)
    await off
    meanwhile?.()
    await this.#sleep(this.#world.random.below(7_000))
    for (const { id } of others) this.#network.connect(node.id, id)
    await node.boot()
  }

  async #move(): Promise<void> {
    const definition = this.#pick(this.#world.table.list())
    try {
      await this.#entrance.host.move(definition.name, { from: this.#pick(nodesOf(definition)) })
    } catch (error) {
      if (!(error instanceof ProcessConflictError || error instanceof ProcessUnavailableError))
        throw error
    }
  }

  async #untilHealthy(): Promise<void> {
    for (;;) {
      await this.#sleep(500)
      const reports = await this.#entrance.host.list()
      const ill = reports.find((one) => one.state !== 'running' || one.statuses.size > 3)
      if (ill === undefined) return
      this.#world.trace.add(`${ill.definition.name} is ${ill.state}: ${ill.problems.join('; ')}`)
    }
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#world.random.below(items.length)]!
  }

  #sleep(ms: number): Promise<void> {
    return pause(ms, this.#ended.signal, this.#world.clock)
  }
}

export async function simulate(seed: number): Promise<SimulationResult> {
  const [clock, coverage, trace] = [
    createVirtualClock(),
    createCoverage(),
    createTrace({ keep: 12 }),
  ]
  const running = new Scenario({ clock, random: createSeededRandom(seed), coverage, trace }).run()
  let isSettled = false
  void Promise.allSettled([running]).then(() => (isSettled = true))
  await clock.runUntil(() => isSettled || clock.now() > VIRTUAL_MS_MAX)
  assert.ok(isSettled, `the clients were not served\n${trace.events.join('\n')}`)
  await running
  return { traceHash: trace.hash, coverage: coverage.counts, virtualMs: clock.now() }
}
