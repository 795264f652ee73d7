/** Tests dispatcher, service and runner together, over in-memory channels. */
import { createSystemClock } from '@mycelium/identity'
import type { BulkChannel, Clock, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair, type MemoryChannelPair } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { encode } from 'cborg'
import { afterEach, describe, expect, it } from 'vitest'
import {
  createTaskDispatcher,
  createTaskRunner,
  loadTaskModule,
  type ResultVerifier,
  serveTasks,
  type TaskDispatcher,
  type TaskDispatcherDeps,
  type TaskDispatcherInit,
  type TaskRunner,
  type TaskRunnerInit,
  type TaskService,
  type TaskServiceInit,
} from '../src/index.ts'
import { hashOfModule } from '../src/task-module.ts'
import {
  decodeRequesterFrame,
  encodeRequesterFrame,
  encodeWorkerFrame,
  type RequesterFrame,
} from '../src/wire.ts'
import * as wasm from './kit/wasm.ts'

const clock = createSystemClock()
/** A frozen clock for dispatchers, so that a busy machine does not look like a silent worker. */
const STILL: Clock = { now: () => 0, unixMs: () => 0, schedule: () => () => {} }
const echo = loadTaskModule(wasm.ECHO)
const sum = loadTaskModule(wasm.SUM)
const endless = loadTaskModule(wasm.ENDLESS)
const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values)

const ends: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end()
})

interface TestWorker {
  readonly node: NodeId
  readonly pair: MemoryChannelPair
  readonly runner: TaskRunner
  readonly service: TaskService
}

function workerOf(
  node: string,
  { runner: runnerInit, ...init }: TaskServiceInit & { readonly runner?: TaskRunnerInit } = {},
): TestWorker {
  const pair = createMemoryChannelPair({ acceptor: node as NodeId, messageBytesMax: 1_000 })
  const runner = createTaskRunner({ clock }, { threadsMax: 1, ...runnerInit })
  const service = serveTasks({ runner, channels: [pair.acceptor] }, init)
  ends.push(
    async () => await runner.stop(),
    async () => await service.stop(),
  )
  return { node: node as NodeId, pair, runner, service }
}

function dispatcherOf(
  workers: readonly TestWorker[],
  init: TaskDispatcherInit = {},
  deps: Partial<TaskDispatcherDeps> = {},
): TaskDispatcher {
  const dispatcher = createTaskDispatcher({ clock: STILL, ...deps }, init)
  for (const { pair } of workers) dispatcher.add(pair.opener)
  ends.push(async () => await dispatcher.stop())
  return dispatcher
}

async function untilRunning(runner: TaskRunner): Promise<void> {
  await new Promise<void>((resolve) => {
    const look = (): void => {
      if (runner.load.running > 0) resolve()
    }
    runner.addEventListener('load', look)
    look()
  })
}

async function untilIdle(runner: TaskRunner): Promise<void> {
  await new Promise<void>((resolve) => {
    const look = (): void => {
      if (runner.load.running + runner.load.queued === 0) resolve()
    }
    runner.addEventListener('load', look)
    look()
  })
}

describe('tasks of a dispatcher', () => {
  it('are computed by its workers', async () => {
    const workers = [workerOf('ann'), workerOf('bob')]
    const dispatcher = dispatcherOf(workers)
    const inputs = Array.from({ length: 20 }, (_, number) => new Uint8Array(2_500).fill(number))
    const results = await Promise.all(inputs.map((input) => dispatcher.run(echo, input)))
    expect(results.map(({ output }) => output)).toEqual(inputs)
    expect(new Set(results.map(({ worker }) => worker))).toEqual(new Set(['ann', 'bob']))
    expect(dispatcher.workers.map(({ slots, taken }) => [slots, taken])).toEqual([
      [1, 0],
      [1, 0],
    ])
  })

  it('fail on a trap, and on a module that the engine rejects', async () => {
    const dispatcher = dispatcherOf([workerOf('ann')])
    await expect(dispatcher.run(loadTaskModule(wasm.TRAPPING), bytes())).rejects.toMatchObject({
      code: 'ERR_TASKS_TRAP',
      why: 'unreachable in run',
    })
    const wrong = loadTaskModule(wasm.task({ run: wasm.i32Const(0) }))
    await expect(dispatcher.run(wrong, bytes())).rejects.toMatchObject({ code: 'ERR_TASKS_MODULE' })
  })

  it('fail if they exceed the memory of their worker or of their module', async () => {
    const dispatcher = dispatcherOf([workerOf('ann', { runner: { memoryPagesMax: 20 } })])
    const options = { waitsForWorkers: false }
    await expect(dispatcher.run(echo, new Uint8Array(64_513), options)).rejects.toMatchObject({
      code: 'ERR_TASKS_LIMIT',
      max: 64_512,
    })
    const large = loadTaskModule(wasm.task({ run: wasm.i64Const(0), memory: [0x01, 1, 21] }))
    await expect(dispatcher.run(large, bytes(), options)).rejects.toMatchObject({
      code: 'ERR_TASKS_LIMIT',
      message: 'the task has 21 pages of memory (64 KiB each), at most 20 are possible',
    })
  })

  it('go to a worker with the required capabilities', async () => {
    const workers = [
      workerOf('ann'),
      workerOf('bob', { capabilities: [{ name: 'x', version: 3 }] }),
    ]
    const dispatcher = dispatcherOf(workers)
    const requires = [{ name: 'x', version: 2 }]
    expect(await dispatcher.run(echo, bytes(), { requires })).toMatchObject({ worker: 'bob' })
    const newer = { requires: [{ name: 'x', version: 4 }], deadlineMs: 50 }
    const impatient = dispatcherOf([workerOf('eve')], {}, { clock })
    await expect(impatient.run(echo, bytes(), newer)).rejects.toMatchObject({
      code: 'ERR_TASKS_UNPLACED',
      deadlineMs: 50,
    })
  })

  it("that time out fail with each worker's error", async () => {
    const dispatcher = dispatcherOf([workerOf('ann'), workerOf('bob')])
    const failed = dispatcher.run(endless, bytes(), { timeoutMs: 20 })
    const failure = 'ERR_TASKS_TIMEOUT'
    await expect(failed).rejects.toMatchObject({
      code: 'ERR_TASKS_FAILED',
      attempts: [
        { worker: 'ann', failure },
        { worker: 'bob', failure },
      ],
    })
  })

  it('beyond tasksMax are rejected', async () => {
    const dispatcher = dispatcherOf([], { tasksMax: 1 }, { clock })
    const first = dispatcher.run(echo, bytes(), { deadlineMs: 50 })
    await expect(dispatcher.run(echo, bytes())).rejects.toMatchObject({
      code: 'ERR_TASKS_QUEUE_FULL',
    })
    await expect(first).rejects.toMatchObject({ code: 'ERR_TASKS_UNPLACED' })
  })

  it.each([
    ['timeoutMs', { timeoutMs: 0 }],
    ['deadlineMs', { deadlineMs: 86_400_001 }],
    ['requires.length', { requires: Array(65).fill({ name: 'x', version: 0 }) }],
  ])('with a %s out of bounds are refused', async (name, options) => {
    await expect(dispatcherOf([]).run(echo, bytes(), options)).rejects.toThrow(
      new RegExp(`^${name} must be`),
    )
  })
})

describe('a worker that disconnects', () => {
  it('has its tasks reassigned to another', async () => {
    const [ann, bob] = [workerOf('ann'), workerOf('bob')]
    const dispatcher = dispatcherOf([ann])
    const lost = new Promise((resolve) => {
      dispatcher.addEventListener('worker-lost', ({ detail }) => resolve(detail))
    })
    const input = new Uint8Array(30_000).fill(1)
    const result = dispatcher.run(sum, input)
    ann.pair.lose()
    expect(await lost).toMatchObject({ node: 'ann', why: expect.stringMatching(/lost/) })
    dispatcher.add(bob.pair.opener)
    expect(await result).toEqual({ output: bytes(0x30, 0x75, 0, 0), worker: 'bob' })
  })

  it('during a task also stops running that task', async () => {
    const [ann, bob] = [workerOf('ann'), workerOf('bob', { runner: { timeoutMsMax: 30_000 } })]
    const dispatcher = dispatcherOf([ann])
    const reissued = new Promise((resolve) => {
      dispatcher.addEventListener('reissued', ({ detail }) => resolve(detail))
    })
    const stopped = new AbortController()
    const options = { timeoutMs: 30_000, signal: stopped.signal }
    const result = dispatcher.run(endless, bytes(), options)
    await untilRunning(ann.runner)
    ann.pair.lose()
    expect(await reissued).toEqual({ worker: 'ann', failure: 'lost' })
    await untilIdle(ann.runner)
    dispatcher.add(bob.pair.opener)
    await untilRunning(bob.runner)
    stopped.abort(new Error('enough'))
    await expect(result).rejects.toThrow('enough')
    await untilIdle(bob.runner) // The withdrawal has reached it.
    expect(await dispatcher.run(echo, bytes(5))).toMatchObject({ worker: 'bob' })
  })

  it('by being suspended is dropped after the silence timeout', async () => {
    const [ann, bob] = [workerOf('ann'), workerOf('bob')]
    const time = createVirtualClock()
    const times = { pingMs: 100, silenceMs: 300 }
    const dispatcher = dispatcherOf([ann, bob], times, { clock: time })
    const lost = new Promise((resolve) => {
      dispatcher.addEventListener('worker-lost', ({ detail }) => resolve(detail))
    })
    ann.pair.suspend()
    await time.advance(1_000)
    expect(await lost).toMatchObject({ node: 'ann' })
    expect(dispatcher.workers).toHaveLength(1)
    expect(await dispatcher.run(echo, bytes(1))).toMatchObject({ worker: 'bob' })
  })
})

describe('a verifier', () => {
  /** A verifier that asks a second worker, and accepts the result if both agree. */
  const bothAgree: ResultVerifier = {
    verify: async (claim, { again }) => {
      const other = await again([claim.worker])
      if (other.worker === claim.worker) throw new Error('asked the same')
      const isSame = JSON.stringify(claim.answer) === JSON.stringify(other.answer)
      if (!isSame) throw new Error(`${claim.worker} and ${other.worker} disagree`)
      return other
    },
  }

  it('accepts a result that another worker confirms', async () => {
    const dispatcher = dispatcherOf([workerOf('ann'), workerOf('bob')], {}, { verifier: bothAgree })
    expect(await dispatcher.run(sum, bytes(1, 2))).toMatchObject({ output: bytes(3, 0, 0, 0) })
  })

  it('rejects the result of a Byzantine worker', async () => {
    const liar = createMemoryChannelPair({ acceptor: 'eve' as NodeId })
    void lie(liar.acceptor)
    const dispatcher = dispatcherOf([workerOf('ann')], {}, { verifier: bothAgree })
    dispatcher.add(liar.opener)
    await expect(dispatcher.run(sum, bytes(1, 2))).rejects.toThrow(/disagree/)
  })
})

/** Runs a Byzantine worker that returns one byte for every task, until its channel closes. */
async function lie(channel: BulkChannel): Promise<void> {
  const say = async (frame: Parameters<typeof encodeWorkerFrame>[0]): Promise<void> =>
    await channel.send([bytes(1), encodeWorkerFrame(frame)])
  const limits = { memoryPagesMax: 100, inputBytesMax: 100, timeoutMsMax: 60_000 }
  await say({ type: 'offer', offer: { slots: 9, capabilities: [], specialties: [], ...limits } })
  try {
    for await (const message of channel.receive()) {
      const frame = decodeRequesterFrame(message.bytes.subarray(1))
      if (frame.type !== 'task') continue
      const { assignment } = frame
      await say({ type: 'answer', assignment, answer: { type: 'output', output: bytes(9) } })
    }
  } catch (error) {
    expect(error).toMatchObject({ code: 'ERR_BULK_ABORTED' })
  }
}

describe('a service', () => {
  const task = (assignment: number): RequesterFrame => {
    const rest = { timeoutMs: 1_000, outputBytesMax: 10, input: bytes() }
    return { type: 'task', assignment, module: endless.hash, ...rest }
  }
  const module = { type: 'module', bytes: wasm.ENDLESS } as const

  it.each<readonly [string, readonly RequesterFrame[]]>([
    ['a task without its module', [task(1)]],
    ['more tasks than it offers', [module, task(1), task(2)]],
    ['an assignment twice', [module, task(1), task(1)]],
  ])('disconnects a peer that sends %s', async (name, frames) => {
    const slots = name.startsWith('more') ? 1 : 2
    const { pair, service, runner } = workerOf('ann', { slots })
    for (const frame of frames) await pair.opener.send([bytes(1), encodeRequesterFrame(frame)])
    const read = async (): Promise<void> => {
      for await (const _ of pair.opener.receive()) continue
    }
    await expect(read()).rejects.toMatchObject({ code: 'ERR_BULK_ABORTED' })
    await untilIdle(runner)
    await service.stop()
    expect(service.channelsCount).toBe(0)
  })

  it('disconnects a peer that sends a malformed frame', async () => {
    const { pair } = workerOf('ann')
    await pair.opener.send([bytes(1), encode('hello')])
    await expect(pair.opener.receive().return()).resolves.toBeDefined()
    expect(pair.opener.state).toBe('closed')
  })

  it('responds to an invalid module with an error instead of disconnecting', async () => {
    const { pair } = workerOf('ann')
    const bad = bytes(1, 2, 3)
    const rest = { timeoutMs: 1_000, outputBytesMax: 10, input: bytes() }
    const frames: readonly RequesterFrame[] = [
      { type: 'module', bytes: bad },
      { type: 'task', assignment: 1, module: hashOfModule(bad), ...rest },
    ]
    for (const frame of frames) await pair.opener.send([bytes(1), encodeRequesterFrame(frame)])
    const said: string[] = []
    for await (const message of pair.opener.receive()) {
      said.push(Buffer.from(message.bytes).toString('latin1'))
      if (said.length === 2) break
    }
    expect(said[1]).toContain('ERR_TASKS_MODULE') // The first frame is the offer.
  })

  it('accepts at most channelsMax channels, and closes them all on stop', async () => {
    const pairs = [createMemoryChannelPair(), createMemoryChannelPair()]
    const runner = createTaskRunner({ clock }, { threadsMax: 1 })
    const channels = pairs.map(({ acceptor }) => acceptor)
    const service = serveTasks({ runner, channels }, { channelsMax: 1 })
    const dispatcher = dispatcherOf([])
    for (const { opener } of pairs) dispatcher.add(opener)
    expect(await dispatcher.run(echo, bytes(1))).toMatchObject({ output: bytes(1) })
    expect([service.channelsCount, dispatcher.workers.length]).toEqual([1, 1])
    await Promise.all([service.stop(), service.stop()])
    expect(pairs.map(({ acceptor }) => acceptor.state)).toEqual(['closed', 'closed'])
    await runner.stop()
  })

  it('stops while it waits for channels', async () => {
    const runner = createTaskRunner({ clock }, { threadsMax: 1 })
    let isReturned = false
    const never = {
      next: async (): Promise<IteratorResult<BulkChannel>> => await new Promise(() => {}),
      return: async (): Promise<IteratorResult<BulkChannel>> => {
        isReturned = true
        return await Promise.resolve({ done: true, value: undefined })
      },
    }
    const service = serveTasks({ runner, channels: { [Symbol.asyncIterator]: () => never } })
    await service.stop()
    expect(isReturned).toBe(true)
    await runner.stop()
  })

  it('keeps serving if its channel source fails, and reports the error on stop', async () => {
    const { opener, acceptor } = createMemoryChannelPair()
    const runner = createTaskRunner({ clock }, { threadsMax: 1 })
    const channels = (function* () {
      yield acceptor
      throw new Error('no more')
    })()
    const service = serveTasks({ runner, channels })
    const dispatcher = dispatcherOf([])
    dispatcher.add(opener)
    expect(await dispatcher.run(echo, bytes(1))).toMatchObject({ output: bytes(1) })
    await expect(service.stop()).rejects.toThrow('no more')
    expect([service.channelsCount, acceptor.state]).toEqual([0, 'closed'])
    await runner.stop()
  })

  it.each([
    ['slots', { slots: 0 }],
    ['channelsMax', { channelsMax: 0 }],
    ['capabilities.length', { capabilities: Array(65).fill({ name: 'x', version: 0 }) }],
    ['capabilities', { capabilities: [{ name: '', version: 0 }] }],
    ['version of x', { capabilities: [{ name: 'x', version: -1 }] }],
    ['specialties.length', { specialties: Array<string>(17).fill('x') }],
    ['specialties', { specialties: ['x'.repeat(65)] }],
  ])('refuses %s out of bounds', (name, init) => {
    const runner = createTaskRunner({ clock }, { threadsMax: 1 })
    expect(() => serveTasks({ runner, channels: [] }, init)).toThrow(new RegExp(`^${name} must`))
  })
})

describe('a dispatcher', () => {
  it('ends its tasks and channels when stopped', async () => {
    const ann = workerOf('ann')
    const dispatcher = dispatcherOf([ann])
    const ended = expect(dispatcher.run(endless, bytes())).rejects.toMatchObject({
      code: 'ERR_TASKS_CLOSED',
    })
    await untilRunning(ann.runner)
    await Promise.all([dispatcher.stop(), dispatcher.stop()])
    await ended
    await untilIdle(ann.runner)
    expect(ann.pair.acceptor.state).toBe('closed')
    await expect(dispatcher.run(echo, bytes())).rejects.toMatchObject({ code: 'ERR_TASKS_CLOSED' })
    expect(() => dispatcher.add(ann.pair.opener)).toThrow(
      expect.objectContaining({ code: 'ERR_TASKS_CLOSED' }),
    )
  })

  it.each([
    ['tasksMax', { tasksMax: 0 }],
    ['silenceMs', { silenceMs: 600_001 }],
    ['silenceMs', { pingMs: 500, silenceMs: 500 }],
  ])('cannot be created with %s out of bounds', (name, init) => {
    expect(() => createTaskDispatcher({ clock }, init)).toThrow(new RegExp(`^${name} must be`))
  })
})
