import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { DispatchCore } from '../../src/core/dispatch.ts'
import type {
  DispatchConfig,
  DispatchEffect,
  TaskDemand,
  WorkerAnswer,
  WorkerOffer,
} from '../../src/core/dispatch-types.ts'

const CONFIG: DispatchConfig = {
  tasksMax: 4,
  tasksBytesMax: 1_000,
  workersMax: 3,
  attemptsMax: 3,
  pingMs: 1_000,
  silenceMs: 5_000,
}
const OFFER: WorkerOffer = {
  slots: 1,
  capabilities: [],
  specialties: [],
  memoryPagesMax: 100,
  inputBytesMax: 1_000,
  timeoutMsMax: 10_000,
}
const DEMAND: TaskDemand = {
  module: 'm',
  moduleBytes: 100,
  inputBytes: 10,
  memoryPagesMax: 10,
  timeoutMs: 1_000,
  deadlineMs: 60_000,
  requires: [],
  without: [],
  waitsForWorkers: true,
}
const OUTPUT: WorkerAnswer = { type: 'output', output: Uint8Array.of(1) }
const TRAP: WorkerAnswer = { type: 'failure', code: 'ERR_TASKS_TRAP', why: 'unreachable' }
const TOO_LARGE: WorkerAnswer = { type: 'limit', what: 'output bytes', got: 2, max: 1 }
const BUSY: WorkerAnswer = { type: 'failure', code: 'ERR_TASKS_QUEUE_FULL', why: 'full' }
const ATTEMPT_MS = 4_200

const node = (name: string): NodeId => name as NodeId
const withoutPings = (effects: readonly DispatchEffect[]): readonly DispatchEffect[] =>
  effects.filter(({ type }) => type !== 'ping')

/** A dispatcher core with a manual clock, and one connected worker for each of `offers`. */
class Bench {
  readonly core: DispatchCore
  now = 0
  #workersMade = 0

  constructor(config: Partial<DispatchConfig> = {}, offers: readonly Partial<WorkerOffer>[] = []) {
    this.core = new DispatchCore({ ...CONFIG, ...config })
    for (const offer of offers) this.connect(offer)
  }

  /** Connects a worker. Workers are named n1, n2, ... in order. */
  connect(offer: Partial<WorkerOffer> = {}, name = `n${this.#workersMade + 1}`): number {
    const worker = ++this.#workersMade
    this.step({ type: 'connected', worker, node: node(name) })
    this.step({ type: 'offer', worker, offer: { ...OFFER, ...offer } })
    return worker
  }

  step(input: Parameters<DispatchCore['step']>[0]): readonly DispatchEffect[] {
    return withoutPings(this.core.step(input, this.now))
  }

  submit(task: number, demand: Partial<TaskDemand> = {}): readonly DispatchEffect[] {
    return this.step({ type: 'submit', task, demand: { ...DEMAND, ...demand } })
  }

  answer(
    worker: number,
    assignment: number,
    answer: WorkerAnswer = OUTPUT,
  ): readonly DispatchEffect[] {
    return this.step({ type: 'answer', worker, assignment, answer })
  }

  elapse(ms: number): readonly DispatchEffect[] {
    this.now += ms
    return this.step({ type: 'tick' })
  }
}

const assigned = (
  worker: number,
  assignment: number,
  task: number,
  sendsModule = true,
): object => ({
  type: 'assign',
  worker,
  assignment,
  task,
  sendsModule,
})
const settled = (task: number, end: object): object => ({ type: 'settle', task, end })
const answered = (task: number, worker: string, answer: WorkerAnswer = OUTPUT): object =>
  settled(task, { type: 'answered', worker, answer })

describe('a task', () => {
  it('is assigned to a worker, and settles with its response', () => {
    const bench = new Bench({}, [{}])
    expect(bench.submit(1)).toEqual([assigned(1, 1, 1)])
    expect(bench.answer(1, 1)).toEqual([answered(1, 'n1')])
  })

  it('waits for a free slot, and the module is sent only once', () => {
    const bench = new Bench({}, [{}])
    bench.submit(1)
    expect(bench.submit(2)).toEqual([])
    expect(bench.answer(1, 1)).toEqual([answered(1, 'n1'), assigned(1, 2, 2, false)])
  })

  it('with no suitable worker does not block other tasks', () => {
    const bench = new Bench({}, [{}])
    expect(bench.submit(1, { memoryPagesMax: 101 })).toEqual([])
    expect(bench.submit(2)).toEqual([assigned(1, 1, 2)])
  })

  it.each<readonly [string, Partial<TaskDemand>, Partial<TaskDemand>]>([
    ['memory', { memoryPagesMax: 100 }, { memoryPagesMax: 101 }],
    ['input', { inputBytes: 1_000 }, { inputBytes: 1_001 }],
    ['time', { timeoutMs: 10_000 }, { timeoutMs: 10_001 }],
    ['a capability', { requires: [image(2)] }, { requires: [image(3)] }],
    ['another capability', { requires: [] }, { requires: [{ name: 'proof', version: 0 }] }],
    ['who it is', { without: [node('n2')] }, { without: [node('n1')] }],
  ])('is matched to a worker by %s, up to the limit and not beyond', (_, at, past) => {
    const bench = new Bench({ tasksBytesMax: 10_000 }, [{ capabilities: [image(2)] }])
    expect(bench.submit(1, past)).toEqual([])
    expect(bench.submit(2, at)).toEqual([assigned(1, 1, 2)])
  })

  it('is not retried if it traps or is too large, as it would fail on any worker', () => {
    const bench = new Bench({}, [{}, {}])
    bench.submit(1)
    expect(bench.answer(1, 1, TRAP)).toEqual([answered(1, 'n1', TRAP)])
    bench.submit(2)
    expect(bench.answer(1, 2, TOO_LARGE)).toEqual([answered(2, 'n1', TOO_LARGE)])
  })

  it('fails immediately if no suitable worker is left and waitsForWorkers is false', () => {
    const bench = new Bench({}, [{}, { memoryPagesMax: 200 }])
    const demand = { waitsForWorkers: false }
    const limit = { type: 'limit', what: 'memory pages', got: 201, max: 200 }
    expect(bench.submit(1, { ...demand, memoryPagesMax: 201 })).toEqual([settled(1, limit)])
    const unknown = { ...demand, requires: [image(1)] }
    expect(bench.submit(2, unknown)).toEqual([settled(2, { type: 'unplaced' })])
    bench.submit(3, { ...demand, memoryPagesMax: 150 })
    // It waits for its turn.
    expect(bench.submit(4, { ...demand, memoryPagesMax: 150 })).toEqual([])
    const attempts = [{ worker: 'n2', failure: 'lost' }]
    expect(bench.step({ type: 'lost', worker: 2 })).toContainEqual(
      settled(3, { type: 'failed', attempts }),
    )
  })

  it('is rejected only after all workers have sent their offers', () => {
    const bench = new Bench()
    bench.step({ type: 'connected', worker: 1, node: node('n1') })
    expect(bench.submit(1, { waitsForWorkers: false })).toEqual([])
    expect(bench.step({ type: 'offer', worker: 1, offer: OFFER })).toEqual([assigned(1, 1, 1)])
  })

  it('ends at its deadline, whether or not it was assigned', () => {
    const bench = new Bench({ silenceMs: 600_000 }, [{ timeoutMsMax: 60_000 }])
    bench.submit(1, { deadlineMs: 5_000, timeoutMs: 60_000 })
    bench.submit(2, { deadlineMs: 5_000 })
    expect(bench.elapse(4_999)).toEqual([])
    expect(bench.elapse(1)).toEqual([
      { type: 'withdraw', worker: 1, assignment: 1 },
      settled(1, { type: 'failed', attempts: [] }),
      settled(2, { type: 'unplaced' }),
    ])
  })

  it('is rejected when the queue is full, by count or by bytes', () => {
    const bench = new Bench()
    expect(bench.submit(1, { inputBytes: 1_000 })).toEqual([])
    expect(bench.submit(2, { inputBytes: 1 })).toEqual([settled(2, { type: 'queue-full' })])
    for (const task of [3, 4, 5]) expect(bench.submit(task, { inputBytes: 0 })).toEqual([])
    expect(bench.submit(6, { inputBytes: 0 })).toEqual([settled(6, { type: 'queue-full' })])
    expect(bench.step({ type: 'cancel', task: 1 })).toEqual([settled(1, { type: 'cancelled' })])
    expect(bench.submit(7, { inputBytes: 1_000 })).toEqual([])
  })
})

function image(version: number): { name: string; version: number } {
  return { name: 'image', version }
}

describe('a task is reassigned', () => {
  const elsewhere = [
    { type: 'reissued', task: 1, attempt: { worker: 'n1', failure: 'lost' } },
    assigned(2, 2, 1),
  ]

  it('when its worker is lost, ahead of queued tasks', () => {
    const bench = new Bench({}, [{}, {}])
    for (const task of [1, 2, 3]) bench.submit(task)
    const effects = bench.step({ type: 'lost', worker: 1 })
    expect(effects).toEqual(elsewhere.slice(0, 1))
    expect(bench.answer(2, 2)).toEqual([answered(2, 'n2'), assigned(2, 3, 1, false)])
  })

  it('when its worker stops responding, while one that answers pings is kept', () => {
    const bench = new Bench({}, [{}, {}])
    bench.submit(1, { timeoutMs: 10_000 })
    let nonce = 0
    const told: DispatchEffect[] = []
    while (bench.now < 5_000) {
      bench.now += 500
      const effects = bench.core.step({ type: 'tick' }, bench.now)
      for (const effect of effects) {
        if (effect.type === 'ping' && effect.worker === 2) nonce = effect.nonce
      }
      told.push(...withoutPings(effects), ...bench.step({ type: 'pong', worker: 2, nonce }))
    }
    expect(told).toEqual([{ type: 'drop', worker: 1, why: 'it stopped responding' }, ...elsewhere])
    expect(Array.from(bench.core.workers, ({ id }) => id)).toEqual([2])
    expect(bench.answer(1, 1)).toEqual([]) // This response is too late.
  })

  it('when no response arrives in time; its slot stays occupied until one does', () => {
    const bench = new Bench({ silenceMs: 600_000 }, [{}, {}])
    bench.submit(1)
    bench.submit(2, { without: [node('n2')] })
    expect(bench.elapse(ATTEMPT_MS)).toEqual([
      { type: 'withdraw', worker: 1, assignment: 1 },
      { type: 'reissued', task: 1, attempt: { worker: 'n1', failure: 'no answer' } },
      assigned(2, 2, 1),
    ])
    expect(bench.answer(2, 2)).toEqual([answered(1, 'n2')])
    expect(bench.answer(1, 1)).toEqual([assigned(1, 3, 2, false)]) // Task 1 produces no effect.
  })

  it('not to a previous worker while other suitable ones exist, even busy ones', () => {
    const bench = new Bench({}, [{}, {}])
    bench.submit(1)
    bench.submit(2)
    expect(bench.answer(1, 1, BUSY)).toHaveLength(1)
    expect(bench.answer(2, 2)).toEqual([answered(2, 'n2'), assigned(2, 3, 1, false)])
    bench.step({ type: 'lost', worker: 2 }) // No other worker is left.
    expect(Array.from(bench.core.workers, ({ assignments }) => assignments.size)).toEqual([1])
  })

  it('to a previous worker that reconnected if that is the only one', () => {
    const bench = new Bench({}, [{}])
    bench.submit(1)
    bench.step({ type: 'lost', worker: 1 })
    bench.submit(2)
    const back = bench.connect({}, 'n1') // Task 1 goes to it, as the only worker.
    expect(Array.from(bench.core.workers, ({ assignments }) => assignments.size)).toEqual([1])
    expect(bench.answer(back, 2, BUSY)).toEqual([
      { type: 'reissued', task: 1, attempt: { worker: 'n1', failure: 'ERR_TASKS_QUEUE_FULL' } },
      assigned(back, 3, 1, false),
    ])
  })

  it('when its worker is busy and another one is not', () => {
    const bench = new Bench({ silenceMs: 600_000 }, [{}])
    bench.submit(1)
    bench.step({ type: 'load', worker: 1, othersCount: 1 })
    expect(bench.elapse(ATTEMPT_MS)).toEqual([]) // It may not have started there yet.
    bench.connect()
    expect(bench.elapse(ATTEMPT_MS)).toEqual([
      { type: 'withdraw', worker: 1, assignment: 1 },
      { type: 'reissued', task: 1, attempt: { worker: 'n1', failure: 'busy' } },
      assigned(2, 2, 1),
    ])
  })

  it('not when all workers are busy: it ends as unplaced', () => {
    const bench = new Bench({ silenceMs: 600_000 }, [{}])
    bench.submit(1, { deadlineMs: 3 * ATTEMPT_MS })
    bench.step({ type: 'load', worker: 1, othersCount: 1 })
    for (const _ of [1, 2]) expect(bench.elapse(ATTEMPT_MS)).toEqual([])
    expect(bench.elapse(ATTEMPT_MS)).toEqual([
      { type: 'withdraw', worker: 1, assignment: 1 },
      settled(1, { type: 'unplaced' }),
    ])
  })

  it('not to a worker on which it timed out', () => {
    const bench = new Bench({}, [{}, {}])
    const late = { type: 'failure', code: 'ERR_TASKS_TIMEOUT', why: 'x' } as const
    bench.submit(1)
    expect(bench.answer(1, 1, late)).toContainEqual(assigned(2, 2, 1))
    const attempts = ['n1', 'n2'].map((worker) => ({ worker, failure: late.code }))
    expect(bench.answer(2, 2, late)).toEqual([settled(1, { type: 'failed', attempts })])
  })

  it('at most until attemptsMax is reached', () => {
    const bench = new Bench({ attemptsMax: 2 }, [{}, {}])
    bench.submit(1)
    bench.answer(1, 1, BUSY)
    const failure = 'ERR_TASKS_QUEUE_FULL'
    const attempts = ['n1', 'n2'].map((worker) => ({ worker, failure }))
    expect(bench.answer(2, 2, BUSY)).toEqual([settled(1, { type: 'failed', attempts })])
  })
})

describe('a worker', () => {
  it('that does not confirm a withdrawal is dropped', () => {
    const bench = new Bench({ silenceMs: 600_000 }, [{}])
    bench.submit(1)
    expect(bench.step({ type: 'cancel', task: 1 })).toEqual([
      { type: 'withdraw', worker: 1, assignment: 1 },
      settled(1, { type: 'cancelled' }),
    ])
    expect(bench.elapse(4_999)).toEqual([])
    const why = 'it did not confirm a withdrawal'
    expect(bench.elapse(1)).toEqual([{ type: 'drop', worker: 1, why }])
  })

  it('gets no more tasks than it has slots', () => {
    const bench = new Bench({ tasksMax: 9 }, [{ slots: 2 }])
    const effects = [1, 2, 3].flatMap((task) => bench.submit(task))
    expect(effects).toHaveLength(2)
  })

  it('is refused when there are too many', () => {
    const bench = new Bench({ workersMax: 1 }, [{}])
    expect(bench.step({ type: 'connected', worker: 9, node: node('n9') })).toEqual([
      { type: 'drop', worker: 9, why: 'too many workers' },
    ])
    expect(bench.step({ type: 'offer', worker: 9, offer: OFFER })).toEqual([])
  })

  it('that responds twice, or to an unknown assignment, is ignored', () => {
    const bench = new Bench({}, [{}])
    bench.submit(1)
    bench.answer(1, 1)
    expect(bench.answer(1, 1)).toEqual([])
    expect(bench.answer(1, 77)).toEqual([])
    expect(bench.step({ type: 'cancel', task: 1 })).toEqual([])
  })
})

describe('the next deadline', () => {
  it('is Infinity without workers or tasks', () => {
    expect(new Bench().core.nextDeadline()).toBe(Infinity)
  })

  it("is the earliest of the next ping, the silence timeout and a task's deadline", () => {
    const { core } = new Bench({ pingMs: 1_000 }, [{}])
    expect(core.nextDeadline()).toBe(5_000) // The first ping is in flight.
    core.step({ type: 'pong', worker: 1, nonce: 1 }, 100)
    expect(core.nextDeadline()).toBe(1_100)
    core.step({ type: 'submit', task: 1, demand: { ...DEMAND, deadlineMs: 500 } }, 100)
    expect(core.nextDeadline()).toBe(600)
  })
})
