/**
 * Simulates one volume on some of four machines. It runs I/O under faults, then heals them all and
 * expects the volume to recover.
 */
import type { NodeId, Random } from '@mycelium/interface'
import {
  chooseSwarm,
  createCoverage,
  createSeededRandom,
  createTrace,
  createVirtualClock,
  type SimulationResult,
} from '@mycelium/simulator'
import type { Range } from '../src/core/messages.ts'
import { copyOn, type CopyRecord, isInSync, type Renamed, withRenamed } from '../src/core/record.ts'
import { BLOCK, BLOCKS_MAX, blocksOf, bytesOf, SimMachine, tagsOf } from './sim-machine.ts'
import { type Cluster, SimOwner, SLOW_MS } from './sim-owner.ts'
import { demand, StorageOracle } from './storage-oracle.ts'

export const name = 'storage'

const NODES = ['a', 'b', 'c', 'd'] as NodeId[]
const FAULTS = [
  'kill',
  'reboot',
  'blackout',
  'freeze',
  'cut',
  'full',
  'fsync',
  'rot',
  'wipe',
  'failover',
  'zombie',
  'grantor',
  'move',
  'grow',
  'scrub',
] as const
const STEPS = 300

export function simulate(seed: number): SimulationResult {
  return new Run(seed).run()
}

class Run {
  readonly #cluster: Cluster
  /** The blocks that were corrupted on any replica. */
  readonly #rotted = new Set<number>()
  /** The disks that a fault has wiped, each with the name of its machine. */
  readonly #wiped = new Set<string>()
  readonly #hasDeputies: boolean
  /** Snapshots have their own random numbers, so a seed without them runs as it always did. */
  readonly #snapshotRandom: Random | undefined
  /** So have replaced keys. */
  readonly #keyRandom: Random | undefined
  #renamed: Renamed | undefined
  #owner: SimOwner
  #zombie: SimOwner | undefined
  #lastTag = 0
  #lastSnapshot = 0

  constructor(seed: number) {
    this.#hasDeputies = seed % 2 === 0
    this.#snapshotRandom = seed % 3 === 0 ? createSeededRandom(seed, 'snapshots') : undefined
    this.#keyRandom = seed % 5 === 0 ? createSeededRandom(seed, 'keys') : undefined
    const random = createSeededRandom(seed, name)
    const stage = {
      random,
      clock: createVirtualClock(),
      coverage: createCoverage(),
      trace: createTrace(),
    }
    const machines = new Map(NODES.map((node) => [node, new SimMachine(stage, node)]))
    const copies = NODES.slice(0, 2 + random.below(2)).map((node) => {
      machines.get(node)!.header = { disk: 'disk', promised: 0n, failedBoot: '' }
      return { node, disk: 'disk', boot: 'boot', state: 'in-sync', isLeaving: false } as const
    })
    const copiesMin = random.below(4) === 0 ? 2 : 1
    const oracle = new StorageOracle(machines, {
      uid: '',
      sizeBytes: 25 * BLOCK,
      copiesMin,
      continuity: 1,
      copies,
    })
    this.#cluster = { ...stage, machines, oracle, epoch: 0n, grantorAwayUntil: 0, lastSession: 0 }
    this.#owner = new SimOwner(this.#cluster, this.#pick(NODES))
  }

  run(): SimulationResult {
    const { clock, random, oracle, trace, coverage } = this.#cluster
    const faults = [...chooseSwarm(this.#cluster, FAULTS)]
    const calm = this.#pick([4, 12, 30])
    for (let step = 0; step < STEPS; step++) {
      if (this.#owner.isDead) this.#failOver()
      if (this.#hasDeputies && random.below(4) === 0 && this.#owner.askForDelegation())
        clock.advanceSync(random.below(SLOW_MS / 4))
      if (faults.length > 0 && random.below(calm) === 0) this.#inflict(this.#pick(faults))
      if (this.#keyRandom) this.#changeKeys(this.#keyRandom)
      if (this.#owner.isOpen && this.#owner.unanswered < 12) this.#work(this.#owner)
      if (this.#zombie?.isOpen && this.#zombie.unanswered < 12) this.#work(this.#zombie)
      if (this.#snapshotRandom?.below(6) === 0) this.#snapshot(this.#owner)
      if (this.#zombie && this.#snapshotRandom?.below(24) === 0) this.#snapshot(this.#zombie)
      clock.advanceSync(random.below(40) === 0 ? 2 * SLOW_MS : random.below(this.#pick([1, 30])))
      oracle.check()
    }
    this.#heal()
    return { traceHash: trace.hash, coverage: coverage.counts, virtualMs: clock.now() }
  }

  #pick<Value>(values: readonly Value[]): Value {
    return values[this.#cluster.random.below(values.length)]!
  }

  #failOver(): void {
    this.#owner.die()
    this.#owner = new SimOwner(this.#cluster, this.#cluster.machines.get(this.#pick(NODES))!.node)
  }

  #work(owner: SimOwner): void {
    const { random, oracle, clock } = this.#cluster
    const count = 1 + random.below(3)
    const end = random.below(2) === 0 ? 6 : owner.sizeBytes / BLOCK
    const range = { offset: random.below(end - count + 1) * BLOCK, length: count * BLOCK }
    const choice = random.below(10)
    if (choice === 0) owner.begin({ type: 'flush' }, oracle.flush())
    else if (choice < 4) this.#read(owner, range)
    else if (choice === 4)
      owner.begin({ type: 'zero', ...range, mayUnmap: true }, oracle.write(blocksOf(range), 0))
    else {
      const cancel = this.#write(owner, range)
      if (random.below(30) === 0) clock.schedule(clock.now() + random.below(20), cancel)
    }
  }

  #snapshot(owner: SimOwner): void {
    const { oracle, coverage } = this.#cluster
    if (!owner.isOpen || owner.unanswered >= 12) return
    const snapshot = `snapshot${++this.#lastSnapshot}`
    const judge = oracle.snapshot(snapshot)
    owner.begin({ type: 'snapshot', snapshot }, (outcome) => {
      const nodes = outcome.type === 'taken' ? outcome.nodes : []
      coverage.hit(`a snapshot on ${nodes.length < oracle.record.copies.length ? 'some' : 'all'}`)
      judge(nodes)
    })
  }

  #write(owner: SimOwner, range: Range): () => void {
    const [tag, blocks] = [++this.#lastTag, blocksOf(range)]
    const bytes = bytesOf(blocks.map(() => tag))
    return owner.begin({ type: 'write', ...range, bytes }, this.#cluster.oracle.write(blocks, tag))
  }

  #read(owner: SimOwner, range: Range): void {
    const judge = this.#cluster.oracle.read(blocksOf(range))
    owner.begin({ type: 'read', ...range }, (outcome) => {
      if (outcome.type === 'data') judge(tagsOf(outcome.bytes))
      else
        demand(
          blocksOf(range).some((block) => this.#rotted.has(block)),
          'a read failed for nothing',
        )
    })
  }

  #inflict(fault: (typeof FAULTS)[number]): void {
    const { clock, random, machines, oracle } = this.#cluster
    const machine = machines.get(this.#pick(NODES))!
    const ms = random.below(this.#pick([20, 3 * SLOW_MS]))
    const until = clock.now() + ms
    const owner = this.#owner
    switch (fault) {
      case 'kill':
        return machine.kill(ms)
      case 'reboot':
        return machine.reboot(ms)
      case 'blackout':
        for (const one of machines.values()) one.reboot(random.below(ms + 1))
        return random.below(2) === 0 ? this.#failOver() : undefined
      case 'freeze':
        return void (machine.frozenUntil = until)
      case 'cut':
        return machine.sessions.forEach((session) => session.lose())
      case 'full':
        return void (machine.fullUntil = until)
      case 'fsync':
        return machine.hasFailed ? machine.reboot(ms) : void (machine.failsNextFlush = true)
      case 'rot': {
        const block = random.below(owner.sizeBytes / BLOCK)
        this.#rotted.add(block)
        return void (machine.header && machine.rotten.add(block))
      }
      case 'wipe':
        if (oracle.inSync().every((one) => one.machine === machine)) return
        machine.kill(ms)
        this.#wiped.add(`${machine.name} ${machine.header?.disk}`)
        return machine.wipe()
      case 'failover':
        return this.#failOver()
      case 'zombie':
        this.#zombie?.die()
        this.#zombie = owner
        owner.frozenUntil = until
        return void (this.#owner = new SimOwner(this.#cluster, machine.node))
      case 'grantor':
        return void (this.#cluster.grantorAwayUntil = until)
      case 'move': {
        const nodes = NODES.filter(() => random.below(3) > 0).map((one) => machines.get(one)!.node)
        return void (
          this.#dueRename === undefined &&
          owner.isOpen &&
          nodes.length >= oracle.record.copiesMin &&
          owner.begin({ type: 'move', nodes })
        )
      }
      case 'grow': {
        const sizeBytes = Math.min(BLOCKS_MAX * BLOCK, owner.sizeBytes + 3 * BLOCK)
        return void (owner.isOpen && owner.begin({ type: 'grow', sizeBytes }))
      }
      case 'scrub':
        return void (owner.isOpen && owner.begin({ type: 'scrub' }))
    }
  }

  /** Restarts a machine under a new id. As after a drain, its replica is not being moved. */
  #replaceKey(random: Random): void {
    const { machines, oracle, coverage } = this.#cluster
    const { copies } = oracle.record
    const { node: from, isLeaving } = copies[random.below(copies.length)]!
    if (isLeaving || this.#owner.movesCount > 0) return
    const machine = machines.get(from)!
    machine.node = `${from}+` as NodeId
    machines.set(machine.node, machine)
    machine.kill(random.below(3 * SLOW_MS))
    this.#renamed = { from, to: machine.node }
    if (oracle.inSync().every((one) => one.machine === machine))
      coverage.hit('the only copy in sync has a new id')
  }

  /** The change of id that the record still lacks. */
  get #dueRename(): Renamed | undefined {
    const renamed = this.#renamed
    return renamed && !copyOn(this.#cluster.oracle.record, renamed.to) ? renamed : undefined
  }

  /** Mirrors src/component/replicas/inherit.ts. */
  #inherit(renamed: Renamed, way: 'open' | 'closed'): void {
    const { oracle, coverage } = this.#cluster
    const record = withRenamed(oracle.record, renamed)
    coverage.hit(`inherited: ${way}`)
    if (way === 'open') {
      const nodes = record.copies.filter(({ isLeaving }) => !isLeaving).map(({ node }) => node)
      return void this.#owner.begin({ type: 'move', nodes, renamed })
    }
    oracle.recorded(record)
    this.#failOver()
  }

  #changeKeys(random: Random): void {
    const renamed = this.#dueRename
    if (random.below(renamed ? 10 : 40) > 0) return
    if (renamed === undefined) return this.#replaceKey(random)
    this.#inherit(renamed, this.#owner.isOpen && random.below(3) > 0 ? 'open' : 'closed')
  }

  /** Lets time pass, and returns whether the condition came to hold. */
  #reaches(isDone: () => boolean = () => this.#owner.unanswered === 0): boolean {
    for (let round = 0; round < 200 && !isDone(); round++)
      this.#cluster.clock.advanceSync(SLOW_MS / 2)
    return isDone()
  }

  #until(what: string, isDone?: () => boolean): void {
    demand(this.#reaches(isDone), `all is healed, but ${what}`)
  }

  #heal(): void {
    const { clock, machines, oracle, coverage } = this.#cluster
    this.#zombie?.die()
    for (const machine of machines.values()) {
      machine.failsNextFlush = false
      if (machine.hasFailed) machine.reboot(0)
    }
    clock.advanceSync(8 * SLOW_MS)
    const renamed = this.#dueRename
    if (renamed) {
      this.#inherit(renamed, this.#owner.isOpen && !this.#owner.isDead ? 'open' : 'closed')
      clock.advanceSync(8 * SLOW_MS)
    }
    const left = oracle.inSync()
    const inSync = oracle.record.copies.filter(isInSync)
    if (left.length === 0) {
      const isWiped = ({ node, disk }: CopyRecord): boolean =>
        this.#wiped.has(`${machines.get(node)!.name} ${disk}`)
      demand(inSync.every(isWiped), 'the last copy in sync was erased')
      return coverage.hit('every copy in sync was wiped')
    }
    // An owner that opened with too few replicas takes no data from later ones: see Limits in
    // ADVANCED.md.
    const isHarmed = this.#rotted.size > 0 || left.length < inSync.length
    const isHeldUp = oracle.record.copiesMin > 1 && !this.#owner.hasWritten && isHarmed
    if (this.#owner.isDead || isHeldUp) this.#failOver()
    const lost = this.#rewriteLost()
    // A lost block keeps other replicas from joining. If writes need those, and have filled the log
    // meanwhile, the rewrite is not admitted: see Limits in ADVANCED.md.
    if (lost.length > 0 && oracle.record.copiesMin > 1 && !this.#reaches()) {
      coverage.hit('reopened for a lost block')
      this.#failOver()
      this.#rewriteLost()
    }
    this.#until('operations wait')
    this.#untilAtRest()
    oracle.checkEqual('8, copies differ at rest')
    this.#scrubAtRest()
    this.#owner.begin({ type: 'close' }, oracle.flush())
    this.#until('it does not close')
    coverage.hit('whole again')
  }

  /** Writes block 0 and the blocks that every in-sync replica has lost. Returns the latter. */
  #rewriteLost(): number[] {
    const { oracle, coverage } = this.#cluster
    this.#until('it does not open', () => this.#owner.isOpen)
    const lost = [...this.#rotted].filter((block) =>
      oracle.inSync().every(({ machine }) => machine.rotten.has(block)),
    )
    if (lost.length > 0) coverage.hit('a lost block is written again')
    for (const block of [0, ...lost])
      this.#write(this.#owner, { offset: block * BLOCK, length: BLOCK })
    return lost
  }

  #untilAtRest(): void {
    const { oracle } = this.#cluster
    this.#until('a copy is behind', () =>
      oracle.record.copies.every((one) => isInSync(one) && !one.isLeaving),
    )
    this.#until('marks stay', () => oracle.inSync().every(({ machine }) => !machine.marks.size))
  }

  /** Scrubs beside a read of everything, or while a replica is slow enough to be dropped. */
  #scrubAtRest(): void {
    const { clock, random, oracle } = this.#cluster
    const owner = this.#owner
    const readAll = (): void => this.#read(owner, { offset: 0, length: owner.sizeBytes })
    owner.begin({ type: 'scrub' })
    if (random.below(2) === 0) readAll()
    else this.#pick(oracle.inSync()).machine.frozenUntil = clock.now() + 2 * SLOW_MS
    this.#until('the scrub does not end')
    this.#untilAtRest()
    demand(
      oracle.inSync().every(({ machine }) => machine.rotten.size === 0),
      'the scrub left damage',
    )
    readAll()
  }
}
