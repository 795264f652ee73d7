/**
 * Simulates verified results among t+1 honest and t Byzantine peers, with message loss, partitions,
 * restarts and clock jumps. No wrong or copied result may count, no honest peer may be proven
 * faulty, and every call must settle. After the faults end, there must be a result whatever the
 * Byzantine peers do.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import {
  chooseSwarm,
  createWorld,
  RELIABLE_NETWORK,
  type Host,
  type SimulatedProcess,
  type SimulationResult,
} from '@mycelium/simulator'
import { AskerCore, type AskerInput, type VerifiedResult } from '../src/core/results/asker.ts'
import { proveResult } from '../src/core/results/certificate.ts'
import { SEAL } from '../src/core/results/documents.ts'
import { proveResultEvidence } from '../src/core/results/evidence.ts'
import {
  isOfAsker,
  specOf,
  type PeerDeps,
  type PeerEffect,
  type ResultMessage,
} from '../src/core/results/messages.ts'
import { WorkerCore, type WorkerInput } from '../src/core/results/worker.ts'
import { hashOf, type Author } from '../src/core/signed.ts'
import type { Hash } from '../src/wire.ts'
import { forge } from './results/forger.ts'
import { Liar } from './results/byzantine-peer.ts'
import {
  authorOf,
  compute,
  crypto,
  PIECE_BYTES,
  SeedRecord,
  type Asking,
} from './results/record.ts'

export const name = 'results'

const WILD_MS = 3_000
const TIMEOUT_MS = 30_000

class HonestPeer {
  readonly calls = new Map<Hash, AskerCore>()
  readonly #record: SeedRecord
  readonly #host: Host
  readonly #deps: PeerDeps
  readonly #worker: WorkerCore
  readonly #timers = new Map<object, () => void>()

  constructor(record: SeedRecord, host: Host, author: Author) {
    this.#record = record
    this.#host = host
    this.#deps = { crypto, author, pieceBytes: PIECE_BYTES }
    this.#worker = new WorkerCore(this.#deps, record.isFinal)
  }

  ask(): void {
    const question = { ...this.#record.ask(this.#host), timeoutMs: TIMEOUT_MS, patienceMs: 2_000 }
    const core = new AskerCore(this.#deps, question, this.#host.clock.now())
    this.calls.set(core.id, core)
    this.#stepAsker(core, { type: 'tick' })
  }

  receive(from: NodeId, message: ResultMessage): void {
    if (isOfAsker(message)) return this.#stepWorker({ type: 'message', from, message })
    const core = this.calls.get(specOf(crypto, message))
    if (core !== undefined) this.#stepAsker(core, { type: 'message', from, message })
  }

  #stepAsker(core: AskerCore, input: AskerInput): void {
    const asking = this.#record.askingOf(core.id)
    for (const effect of core.step(input, this.#host.clock.now())) {
      if (effect.type === 'order') {
        asking.decided = hashOf(crypto, SEAL, effect.seal.body)
        this.#soon(() => this.#stepAsker(core, { type: 'ordered', sealProof: Uint8Array.of(1) }))
      } else if (effect.type === 'result' || effect.type === 'no-result') {
        assert.ok(this.calls.delete(core.id), 'S1: a call settles twice')
        this.#record.world.coverage.hit(effect.type)
        if (effect.type === 'result') this.#check(asking, effect.result)
      } else this.#execute(effect)
    }
    this.#arm(core, () => this.#stepAsker(core, { type: 'tick' }))
  }

  #check(
    { input, knowing }: Asking,
    { output, certificate, agreeing, liars }: VerifiedResult,
  ): void {
    const record = this.#record
    assert.deepEqual(output, compute(input), 'S2: a wrong result')
    assert.ok(
      agreeing.every((node) => knowing.has(node)),
      'S3: a copy counts',
    )
    assert.ok(
      liars.every((node) => record.liars.includes(node)),
      'S5: named as a liar',
    )
    assert.deepEqual(proveResult(crypto, certificate, record.isFinal).agreeing, agreeing)
    record.certificates.push(certificate)
  }

  #stepWorker(input: WorkerInput): void {
    const { clock } = this.#host
    for (const effect of this.#worker.step(input, { now: clock.now(), unixMs: clock.unixMs() })) {
      if (effect.type === 'compute') {
        const output = compute(effect.task.input)
        this.#soon(() => this.#stepWorker({ type: 'computed', spec: effect.spec, output }))
      } else if (effect.type !== 'abort') this.#execute(effect)
    }
    this.#arm(this.#worker, () => this.#stepWorker({ type: 'tick' }))
  }

  #execute(effect: PeerEffect): void {
    const record = this.#record
    if (effect.type === 'send') return record.send(this.#host, effect.to, effect.message)
    const guilty = proveResultEvidence(crypto, effect.evidence)
    assert.ok(
      guilty.every((node) => record.liars.includes(node)),
      'S5: convicted',
    )
    record.world.coverage.hit(`evidence: ${effect.evidence.type}`)
  }

  #arm(core: AskerCore | WorkerCore, tick: () => void): void {
    this.#timers.get(core)?.()
    const at = core.nextDeadline()
    if (at < Infinity) this.#timers.set(core, this.#host.clock.schedule(at, tick))
  }

  #soon(act: () => void): void {
    const { clock, random } = this.#host
    clock.schedule(clock.now() + random.below(400), act)
  }
}

function disturb(record: SeedRecord, processes: readonly SimulatedProcess[]): void {
  const { world } = record
  const { clock, random, network } = world
  const faults = chooseSwarm(world, ['loss', 'disorder', 'cuts', 'restarts', 'jumps', 'leaps'])
  if (faults.has('loss')) network.setFaults({ lossPerMille: 150 })
  if (faults.has('disorder'))
    network.setFaults({ delayMsMax: 300, duplicationPerMille: 100, reorders: true })
  for (const process of processes) {
    const sometime = (act: () => void): void => void clock.schedule(random.below(2 * WILD_MS), act)
    const byMs = record.pick([-7_200_000, -20_000, 20_000, 59_000, 7_200_000]) ?? 0
    if (faults.has('cuts'))
      sometime(() => network.cut(process.name, record.pick(record.honest) ?? ''))
    if (faults.has('leaps')) sometime(() => process.leapClock(random.below(70_000)))
    if (faults.has('jumps'))
      for (const ms of [byMs, -byMs]) sometime(() => process.setWallClock(ms))
    for (let left = faults.has('restarts') ? 2 : 0; left > 0; left--) {
      sometime(() => {
        process.crash()
        process.restart()
      })
    }
  }
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const { clock, random, network } = world
  const liarsMax = random.below(4) === 0 ? 2 : 1
  const authors = Array.from({ length: 2 * liarsMax + 1 }, (_, index) => authorOf(index))
  const nodes = authors.map(({ node }) => node)
  const record = new SeedRecord(world, {
    liars: nodes.slice(0, liarsMax),
    honest: nodes.slice(liarsMax),
  })
  const honest: HonestPeer[] = []
  const liars: Liar[] = []
  const hosts: Host[] = []
  const processes = authors.map((author, index) =>
    world.start(author.node, (host) => {
      hosts[index] = host
      const peer =
        index < liarsMax
          ? (liars[index] = new Liar(record, host, author))
          : (honest[index - liarsMax] = new HonestPeer(record, host, author))
      return (from, bytes) => peer.receive(from as NodeId, record.received(bytes))
    }),
  )
  disturb(record, processes.slice(liarsMax))
  const repeat = (times: number, act: () => void): void => {
    for (let left = times; left > 0; left--) clock.schedule(random.below(WILD_MS), act)
  }
  repeat(2, () => record.pick(honest)?.ask())
  repeat(1, () => record.pick(liars)?.ask())
  repeat(10, () => record.pick(liars)?.replay())
  clock.advanceSync(2 * WILD_MS)

  network.heal()
  network.setFaults(RELIABLE_NETWORK)
  hosts.forEach((host, index) =>
    processes[index]?.setWallClock(clock.unixMs() - host.clock.unixMs()),
  )
  clock.advanceSync(TIMEOUT_MS)
  assert.ok(
    honest.every(({ calls }) => calls.size === 0),
    'L1: a call does not settle',
  )
  // A worker never signs for an expiry that it has seen pass, even if its clock was ahead then.
  clock.advanceSync(7_300_000)
  const before = record.certificates.length
  record.pick(honest)?.ask()
  clock.advanceSync(TIMEOUT_MS)
  assert.equal(record.certificates.length, before + 1, 'L2: no result after the calm')
  forge(record)
  return world.result()
}
