import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import type { TaskDemand, TaskState, WorkerOffer } from '../../src/core/dispatch-types.ts'
import { choose, expectedMs, PROGRAMS_MAX, RunTimes } from '../../src/core/placement.ts'
import { WorkerState } from '../../src/core/worker-state.ts'

const image = { name: 'image', version: 1 }

function taskOf(demand: Partial<TaskDemand> = {}): TaskState {
  const whole: TaskDemand = {
    module: 'm',
    moduleBytes: 0,
    inputBytes: 0,
    memoryPagesMax: 1,
    timeoutMs: 1,
    deadlineMs: 1,
    requires: [],
    without: [],
    waitsForWorkers: true,
    ...demand,
  }
  const nothing = { attempts: [], tried: new Set<NodeId>(), assignment: undefined }
  return { id: 1, demand: whole, deadline: 0, ...nothing }
}

let made = 0
function workerOf(offer: Partial<WorkerOffer> = {}, rttMs = 10): WorkerState {
  const worker = new WorkerState(++made, `n${made}` as NodeId, 0)
  const capabilities = [image]
  const limits = { memoryPagesMax: 1, inputBytesMax: 1e9, timeoutMsMax: 1 }
  worker.offer = { slots: 2, capabilities, specialties: [], ...limits, ...offer }
  worker.ping = { nonce: 1, sentAt: 0 }
  worker.pong(1, { now: rttMs, pingMs: 0 })
  return worker
}

/** Occupies `count` slots of a worker. */
function occupied(worker: WorkerState, count: number): WorkerState {
  for (let id = 0; id < count; id++) {
    const rest = { assignedAt: 0, deadline: 0, isWithdrawn: false, isQueued: false }
    worker.assignments.set(id, { id, worker: worker.id, task: taskOf(), ...rest })
  }
  return worker
}

describe('the chosen worker is', () => {
  it.each<readonly [string, () => WorkerState, () => WorkerState, Partial<TaskDemand>]>([
    ['the nearer one', () => workerOf({}, 5), () => workerOf({}, 50), {}],
    ['the one without tasks of others', () => workerOf(), () => withOthers(workerOf(), 2), {}],
    ['the quicker one', () => workerOf(), () => paced(workerOf(), 2), {}],
    [
      'the one that has the module',
      () => having(workerOf()),
      () => workerOf(),
      { moduleBytes: 1e6 },
    ],
    [
      'the specialist, for its specialty',
      () => workerOf({ specialties: ['image'] }),
      () => workerOf(),
      { requires: [image] },
    ],
    [
      'not the specialist, for the rest',
      () => workerOf(),
      () => workerOf({ specialties: ['image'] }),
      {},
    ],
    [
      'the emptier of two alike',
      () => occupied(workerOf({ slots: 4 }), 1),
      () => occupied(workerOf({ slots: 4 }), 2),
      {},
    ],
  ])('%s', (_, first, second, demand) => {
    const [better, worse] = [first(), second()]
    const task = taskOf(demand)
    expect(choose([better, worse], task, new RunTimes())).toBe(better)
    expect(choose([worse, better], task, new RunTimes())).toBe(better)
  })

  it('one with a free slot, even if another would finish sooner', () => {
    const [near, far] = [occupied(workerOf({}, 1), 2), workerOf({}, 900)]
    expect(choose([near, far], taskOf(), new RunTimes())).toBe(far)
  })

  it('none if no worker has a free slot', () => {
    expect(choose([occupied(workerOf(), 2)], taskOf(), new RunTimes())).toBeUndefined()
  })
})

function withOthers(worker: WorkerState, count: number): WorkerState {
  worker.othersCount = count
  return worker
}

function paced(worker: WorkerState, pace: number): WorkerState {
  worker.pace = pace
  return worker
}

function having(worker: WorkerState): WorkerState {
  worker.moduleCache.put('m', true, 1)
  return worker
}

describe('the time estimate', () => {
  it('is the round trip, plus the transfer time, plus the run time of each round', () => {
    const times = new RunTimes()
    const task = taskOf({ moduleBytes: 1_000_000, inputBytes: 250_000 })
    expect(expectedMs(workerOf({}, 10), task, times)).toBe(10 + 100 + 100)
    // One round of two tasks runs before it.
    const busy = withOthers(occupied(workerOf({}, 10), 1), 2)
    expect(expectedMs(busy, task, times)).toBe(10 + 100 + 200)
  })

  it('is learned per program from all runs, and per worker from its own runs', () => {
    const times = new RunTimes()
    const [quick, slow] = [workerOf(), workerOf()]
    for (let run = 0; run < 200; run++) {
      times.learn(quick, 'm', 50)
      times.learn(slow, 'm', 200)
    }
    expect(slow.pace / quick.pace).toBeCloseTo(4, 0)
    expect(times.of('m') * slow.pace).toBeCloseTo(200, -2)
    expect(choose([slow, quick], taskOf(), times)).toBe(quick)
  })

  it('forgets the least recently run programs first', () => {
    const times = new RunTimes()
    for (let program = 0; program <= PROGRAMS_MAX; program++) {
      times.learn(workerOf(), `m${program}`, 7)
    }
    expect([times.of('m0'), times.of('m1')]).toEqual([100, 7])
  })
})
