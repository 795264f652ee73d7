/**
 * Simulates a dispatcher with faulty workers, which crash (detected or not), freeze, forget tasks,
 * ignore withdrawals, respond twice, refuse and return. Tasks trap, crash their workers and are
 * cancelled.
 *
 * Every task must settle exactly once, with its own output. No worker may exceed its slots, get an
 * unsuitable task, or get a task twice while another could take it. Once the faults end, every task
 * must be answered.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { DispatchCore } from '../src/core/dispatch.ts'
import type {
  Capability,
  DispatchConfig,
  DispatchEffect,
  DispatchInput,
  TaskDemand,
  TaskEnd,
  WorkerOffer,
} from '../src/core/dispatch-types.ts'
import { type Nature, SimWorker } from './sim-worker.ts'

export const name = 'dispatch'

const NODES = ['a', 'b', 'c', 'd', 'e'].map((node) => node as NodeId)
const FAULTS_END_MS = 60_000
const TASKS_DURING_FAULTS = 150
const TASKS_AFTER_FAULTS = 30
const DEADLINE_MS = 30_000
const STEPS_MAX = 400_000
const CONFIG: DispatchConfig = {
  tasksMax: 60,
  tasksBytesMax: 1_000_000,
  workersMax: 8,
  attemptsMax: 3,
  pingMs: 500,
  silenceMs: 2_000,
}
const CAPABILITIES: readonly Capability[] = [
  { name: 'image', version: 2 },
  { name: 'proof', version: 1 },
]

interface SimTask {
  readonly demand: TaskDemand
  readonly nature: Nature
  readonly had: NodeId[]
  end: TaskEnd | undefined
}

class Judge {
  readonly #world: World
  readonly #core = new DispatchCore(CONFIG)
  readonly tasks: Map<number, SimTask> = new Map()
  readonly #workers: Map<number, SimWorker> = new Map()
  readonly #offers: Map<NodeId, WorkerOffer> = new Map()
  #workersMade = 0
  #isStepping = false
  #cancelTimer: (() => void) | undefined
  areFaultsOver = false

  constructor(world: World) {
    this.#world = world
    const { random } = world
    for (const node of NODES) {
      const capabilities = CAPABILITIES.filter(() => random.below(3) > 0)
      const isSpecialist = random.below(4) === 0
      const specialties = isSpecialist ? capabilities.map((capability) => capability.name) : []
      const memoryPagesMax = node === 'a' ? 100 : 10 + random.below(100)
      const slots = 1 + random.below(3)
      const offer = { slots, capabilities, specialties, memoryPagesMax }
      this.#offers.set(node, { ...offer, inputBytesMax: 1_000, timeoutMsMax: 5_000 })
    }
    // Give one worker every capability, so that all tasks can run once the faults end.
    const all = this.#offers.get(NODES[0] as NodeId) as WorkerOffer
    this.#offers.set(NODES[0] as NodeId, { ...all, capabilities: CAPABILITIES })
    for (const node of NODES) this.connect(node)
  }

  connect(node: NodeId): void {
    const { clock, random } = this.#world
    const id = ++this.#workersMade
    const reconnect = (): void => {
      clock.schedule(clock.now() + random.below(6_000), () => this.connect(node))
    }
    const worker = new SimWorker(this.#world, {
      id,
      node,
      offer: this.#offers.get(node) as WorkerOffer,
      areFaultsOver: () => this.areFaultsOver,
      natureOf: (task) => this.tasks.get(task)?.nature ?? 'good',
      hear: (input) => this.#input(input),
      onDeath: reconnect,
    })
    this.#workers.set(id, worker)
    this.#input({ type: 'connected', worker: id, node })
  }

  /** Returns a random live worker. */
  anyWorker(): SimWorker | undefined {
    const alive = [...this.#workers.values()].filter(({ isOver }) => !isOver)
    return alive[this.#world.random.below(Math.max(1, alive.length))]
  }

  submit(task: number, sim: SimTask): void {
    this.tasks.set(task, sim)
    this.#input({ type: 'submit', task, demand: sim.demand })
  }

  cancel(task: number): void {
    if (this.tasks.get(task)?.end === undefined) this.#world.coverage.hit('cancelled')
    this.#input({ type: 'cancel', task })
  }

  #input(input: DispatchInput): void {
    const { clock } = this.#world
    assert.ok(!this.#isStepping)
    this.#isStepping = true
    const effects = this.#core.step(input, clock.now())
    this.#isStepping = false
    for (const effect of effects) this.#execute(effect)
    this.#cancelTimer?.()
    const at = this.#core.nextDeadline()
    if (at === Infinity) return
    this.#cancelTimer = clock.schedule(at, () => this.#input({ type: 'tick' }))
  }

  #execute(effect: DispatchEffect): void {
    const { coverage, trace, clock, random } = this.#world
    trace.add(`${clock.now()} ${JSON.stringify(effect)}`)
    switch (effect.type) {
      case 'assign':
        return this.#assign(effect)
      case 'withdraw':
      case 'ping':
        return this.#workers.get(effect.worker)?.tell(effect)
      case 'drop': {
        coverage.hit(`drop: ${effect.why}`)
        const worker = this.#workers.get(effect.worker)
        if (worker === undefined || worker.isOver) return
        worker.drop()
        clock.schedule(clock.now() + random.below(3_000), () => this.connect(worker.node))
        return
      }
      case 'reissued':
        return coverage.hit(`reissued: ${effect.attempt.failure}`)
      case 'settle':
        return this.#settle(effect.task, effect.end)
    }
  }

  #assign(effect: Extract<DispatchEffect, { type: 'assign' }>): void {
    const worker = this.#workers.get(effect.worker)
    const task = this.tasks.get(effect.task)
    assert.ok(worker !== undefined && task !== undefined)
    assert.equal(task.end, undefined, 'assigned after its end')
    const { demand, had } = task
    assert.ok(this.#suits(worker.node, demand), `${worker.node} does not suit it`)
    assert.ok(had.length < CONFIG.attemptsMax, 'too many attempts')
    if (had.includes(worker.node)) {
      this.#world.coverage.hit('the same worker again')
      for (const { node, offer } of this.#core.workers) {
        const isOther = offer !== undefined && !had.includes(node) && this.#suits(node, demand)
        assert.ok(!isOther, `${worker.node} has it twice, and ${node} suits it`)
      }
    }
    had.push(worker.node)
    worker.tell({ ...effect, demand })
  }

  #suits(node: NodeId, { requires, without, memoryPagesMax }: TaskDemand): boolean {
    const { capabilities, memoryPagesMax: pages } = this.#offers.get(node) as WorkerOffer
    const has = requires.every((need) =>
      capabilities.some((one) => one.name === need.name && one.version >= need.version),
    )
    return has && !without.includes(node) && memoryPagesMax <= pages
  }

  #settle(id: number, end: TaskEnd): void {
    const task = this.tasks.get(id)
    assert.ok(task !== undefined)
    assert.equal(task.end, undefined, `task ${id} settles twice`)
    task.end = end
    this.#world.coverage.hit(`settled: ${end.type}`)
    if (end.type === 'answered') {
      assert.equal(end.worker, task.had.at(-1), 'answered by somebody else')
      const { answer } = end
      const isTrap = answer.type === 'failure'
      assert.equal(isTrap, task.nature === 'traps', `task ${id}: ${JSON.stringify(answer)}`)
      if (answer.type === 'output') assert.equal(answer.output[0], id % 251, 'of another task')
    }
    // The one worker that had the task was busy with other tasks all that time.
    if (end.type === 'unplaced') assert.ok(task.had.length <= 1)
  }
}

function makeTask({ random }: World, areFaultsOver: boolean): SimTask {
  const kind = areFaultsOver ? 0 : random.below(20)
  const requires = CAPABILITIES.filter(() => random.below(3) === 0).map(({ name: which }) => ({
    name: which,
    version: 1,
  }))
  const without = areFaultsOver ? [] : NODES.filter(() => random.below(8) === 0)
  const program = random.below(80)
  const demand: TaskDemand = {
    module: `m${program}`,
    // Some modules have 8 MiB, so that module caches fill up.
    moduleBytes: program % 10 === 0 ? 8 * 1024 * 1024 : 1_000,
    inputBytes: random.below(1_000),
    memoryPagesMax: random.below(100),
    timeoutMs: 1_000,
    deadlineMs: DEADLINE_MS,
    requires,
    without,
    waitsForWorkers: true,
  }
  const nature = kind === 1 ? 'kills' : kind === 2 ? 'traps' : 'good'
  return { demand, nature, had: [], end: undefined }
}

/**
 * Simulates one seed.
 * @throws {AssertionError} if an invariant is violated
 */
export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const { clock, random } = world
  const judge = new Judge(world)
  for (let task = 1; task <= TASKS_DURING_FAULTS; task++) {
    const at = random.below(FAULTS_END_MS)
    // Some seeds submit more tasks at once than there is room for.
    const isRush = seed % 4 === 0 && task > TASKS_DURING_FAULTS / 2
    clock.schedule(isRush ? FAULTS_END_MS / 2 : at, () => {
      judge.submit(task, makeTask(world, false))
      if (random.below(10) === 0) {
        clock.schedule(clock.now() + random.below(400), () => judge.cancel(task))
      }
    })
  }
  for (let fault = 0; fault < random.below(60); fault++) {
    clock.schedule(random.below(FAULTS_END_MS), () => {
      if (random.below(3) > 0) judge.anyWorker()?.die()
      else judge.anyWorker()?.freeze(random.below(5_000))
    })
  }
  clock.advanceSync(FAULTS_END_MS + DEADLINE_MS, { stepsMax: STEPS_MAX })
  for (const [id, { end }] of judge.tasks) assert.ok(end !== undefined, `task ${id} never settled`)
  judge.areFaultsOver = true
  clock.advanceSync(20_000, { stepsMax: STEPS_MAX })
  const first = TASKS_DURING_FAULTS + 1
  for (let task = first; task < first + TASKS_AFTER_FAULTS; task++) {
    judge.submit(task, makeTask(world, true))
  }
  clock.advanceSync(DEADLINE_MS, { stepsMax: STEPS_MAX })
  for (const [id, { end }] of judge.tasks) {
    if (id >= first) assert.equal(end?.type, 'answered', `task ${id} in calm`)
  }
  return world.result()
}
