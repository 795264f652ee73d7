import { createSystemClock } from '@mycelium/identity'
import { afterEach, describe, expect, it } from 'vitest'
import { createTaskRunner, loadTaskModule, type TaskRunner } from '../src/index.ts'
import type { TaskRunnerInit } from '../src/index.ts'
import { TaskThread } from '../src/task-thread.ts'
import * as wasm from './kit/wasm.ts'

const { i32Const, i64Const, localGet, packed, task } = wasm

const runners: TaskRunner[] = []
afterEach(async () => {
  await Promise.all(runners.splice(0).map(async (runner) => await runner.stop()))
})

function runnerOf(init: TaskRunnerInit = {}): TaskRunner {
  const runner = createTaskRunner({ clock: createSystemClock() }, { threadsMax: 1, ...init })
  runners.push(runner)
  return runner
}

const echo = loadTaskModule(wasm.ECHO)
const endless = loadTaskModule(wasm.ENDLESS)
const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values)

async function untilRunning(runner: TaskRunner): Promise<void> {
  await new Promise<void>((resolve) => {
    const look = (): void => {
      if (runner.load.running > 0) resolve()
    }
    runner.addEventListener('load', look)
    look()
  })
}

describe('runs a task', () => {
  it('and returns its output', async () => {
    const runner = runnerOf()
    expect(await runner.run(loadTaskModule(wasm.SUM), bytes(1, 2, 255))).toEqual(bytes(2, 1, 0, 0))
    expect(await runner.run(echo, bytes())).toEqual(bytes())
  })

  it('with fresh memory each time', async () => {
    const at = i32Const(8)
    // This task increments a byte of its memory and returns it.
    const counts = loadTaskModule(
      task({
        run: [
          ...[...at, ...at, 0x2d, 0, 0, ...i32Const(1), wasm.I32_ADD, 0x3a, 0, 0],
          ...packed(at, i32Const(1)),
        ],
      }),
    )
    const runner = runnerOf()
    expect(await runner.run(counts, bytes())).toEqual(bytes(1))
    expect(await runner.run(counts, bytes())).toEqual(bytes(1))
  })

  it('among many concurrent ones, each with its own output', async () => {
    const runner = runnerOf({ threadsMax: 2, queueMax: 100 })
    const calls = Array.from({ length: 50 }, (_, number) => runner.run(echo, bytes(number)))
    expect(await Promise.all(calls)).toEqual(calls.map((_, number) => bytes(number)))
    expect(runner.load).toEqual({ running: 0, queued: 0 })
  })
})

describe('limits', () => {
  it('the run time of an infinite loop, and the runner stays usable', async () => {
    const runner = runnerOf()
    const running = runner.run(endless, bytes(), { timeoutMs: 50 })
    const behind = runner.run(echo, bytes(7))
    await expect(running).rejects.toMatchObject({ code: 'ERR_TASKS_TIMEOUT', timeoutMs: 50 })
    expect(await behind).toEqual(bytes(7))
  })

  it('the run time of a start function that never returns', async () => {
    const module = loadTaskModule(startsForEver())
    const run = runnerOf().run(module, bytes(), { timeoutMs: 50 })
    await expect(run).rejects.toMatchObject({ code: 'ERR_TASKS_TIMEOUT' })
  })

  it('the memory: it grows to its maximum and not beyond', async () => {
    const grow = [...i32Const(1), ...wasm.MEMORY_GROW]
    const at = i32Const(8)
    const run = [...at, ...grow, 0x36, 2, 0, ...packed(at, i32Const(4))]
    const runner = runnerOf({ memoryPagesMax: 2 })
    const pages = async (max: number): Promise<Uint8Array> =>
      await runner.run(loadTaskModule(task({ run, memory: [0x01, 1, max] })), bytes())
    expect(await pages(2)).toEqual(bytes(1, 0, 0, 0)) // The previous size was one page.
    expect(await pages(1)).toEqual(bytes(255, 255, 255, 255)) // Growing was refused.
    await expect(pages(3)).rejects.toMatchObject({
      code: 'ERR_TASKS_LIMIT',
      what: 'memory pages',
      got: 3,
      max: 2,
    })
  })

  it('the size of input and output', async () => {
    const runner = runnerOf({ inputBytesMax: 4, outputBytesMax: 3 })
    expect(await runner.run(echo, bytes(1, 2, 3))).toHaveLength(3)
    await expect(runner.run(echo, bytes(1, 2, 3, 4))).rejects.toMatchObject({
      what: 'output bytes',
      got: 4,
      max: 3,
    })
    await expect(runner.run(echo, bytes(1, 2, 3, 4, 5))).rejects.toMatchObject({
      code: 'ERR_TASKS_LIMIT',
      what: 'input bytes',
    })
  })

  it("the input to what fits in the module's memory", async () => {
    // The memory has one page, and the input starts at 1,024.
    const runner = runnerOf()
    expect(await runner.run(echo, new Uint8Array(64_512))).toHaveLength(64_512)
    await expect(runner.run(echo, new Uint8Array(64_513))).rejects.toMatchObject({
      code: 'ERR_TASKS_LIMIT',
      message: 'the task has 64513 bytes of input, at most 64512 are possible',
    })
  })

  it('the timeout that a caller may request', async () => {
    const runner = runnerOf({ timeoutMsMax: 1_000 })
    expect(await runner.run(echo, bytes(), { timeoutMs: 1_000 })).toEqual(bytes())
    const longer = runner.run(echo, bytes(), { timeoutMs: 1_001 })
    await expect(longer).rejects.toMatchObject({ what: 'timeout ms' })
    await expect(runner.run(echo, bytes(), { timeoutMs: 0 })).rejects.toThrow(/^timeoutMs must/)
  })

  it('the number and total bytes of queued tasks', async () => {
    const runner = runnerOf({ queueMax: 2, queueBytesMax: 4 })
    const stopped = new AbortController()
    const { signal } = stopped
    const calls = [
      runner.run(endless, bytes(), { signal }),
      runner.run(echo, bytes(1, 2, 3), { signal }),
      runner.run(echo, bytes(1, 2), { signal }), // This would queue five bytes.
      runner.run(echo, bytes(1), { signal }),
      runner.run(echo, bytes(), { signal }), // This would be a third queued task.
    ]
    await expect(calls[2]).rejects.toMatchObject({ code: 'ERR_TASKS_QUEUE_FULL' })
    await expect(calls[4]).rejects.toMatchObject({ code: 'ERR_TASKS_QUEUE_FULL' })
    expect(runner.load).toEqual({ running: 1, queued: 2 })
    stopped.abort(new Error('enough'))
    for (const call of [calls[0], calls[1], calls[3]]) await expect(call).rejects.toThrow('enough')
    expect(await runner.run(echo, bytes(1, 2, 3))).toHaveLength(3)
  })

  it.each(['threadsMax', 'memoryPagesMax', 'timeoutMsMax'] as const)('%s itself', (name) => {
    expect(() => runnerOf({ [name]: 0 })).toThrow(new RegExp(`^${name} must be`))
    expect(() => runnerOf({ [name]: 2 ** 31 })).toThrow(RangeError)
  })
})

describe('a failing task', () => {
  it.each([
    ['traps', wasm.TRAPPING],
    ['divides by zero', task({ run: [0x42, 1, 0x42, 0, 0x7f] })],
    ['gives what lies outside of its memory', task({ run: packed(i32Const(-1), i32Const(1)) })],
    [
      'asks for its input outside of its memory',
      task({ run: i64Const(0), alloc: i32Const(65_536) }),
    ],
    ['has data outside of its memory', dataAt(65_536)],
  ])('%s: ERR_TASKS_TRAP', async (_, binary) => {
    const runner = runnerOf()
    const run = runner.run(loadTaskModule(binary), bytes(1))
    await expect(run).rejects.toMatchObject({ code: 'ERR_TASKS_TRAP' })
    expect(await runner.run(echo, bytes(1))).toEqual(bytes(1))
  })

  it('traps in alloc: the error includes the input length', async () => {
    const binary = task({ run: i64Const(0), alloc: [0x00] })
    await expect(runnerOf().run(loadTaskModule(binary), bytes(1, 2))).rejects.toMatchObject({
      message: 'the task trapped: unreachable in alloc(2)',
    })
  })

  it('recurses infinitely: ERR_TASKS_CRASHED, as the stack limit is engine-specific', async () => {
    const recursing = task({ run: [...localGet(0), ...localGet(1), 0x10, 1] })
    const run = runnerOf().run(loadTaskModule(recursing), bytes())
    await expect(run).rejects.toMatchObject({ code: 'ERR_TASKS_CRASHED' })
  })

  it("fails the engine's validation", async () => {
    // It returns an i32 instead of the declared i64.
    const module = loadTaskModule(task({ run: i32Const(0) }))
    await expect(runnerOf().run(module, bytes())).rejects.toMatchObject({
      code: 'ERR_TASKS_MODULE',
    })
  })

  it('does not come from loadTaskModule', async () => {
    const run = runnerOf().run({ ...echo, byteLength: 1, hash: echo.hash }, bytes())
    await expect(run).rejects.toThrow(/^module must come from loadTaskModule/)
  })
})

describe('a thread', () => {
  it('that crashes rejects its current job and later ones', async () => {
    const thread = new TaskThread()
    const nothing = null as never // This invalid job makes the thread throw.
    await expect(thread.run(nothing)).rejects.toMatchObject({ code: 'ERR_TASKS_CRASHED' })
    expect(thread.isAlive).toBe(false)
    await expect(thread.run(nothing)).rejects.toMatchObject({ code: 'ERR_TASKS_CRASHED' })
    await thread.kill()
  })
})

describe('terminates', () => {
  it('a running task when its signal aborts', async () => {
    const runner = runnerOf()
    const stopped = new AbortController()
    const run = runner.run(endless, bytes(), { signal: stopped.signal })
    await untilRunning(runner)
    stopped.abort(new Error('not any more'))
    await expect(run).rejects.toThrow('not any more')
    expect(await runner.run(echo, bytes(3))).toEqual(bytes(3))
    await expect(runner.run(echo, bytes(), { signal: stopped.signal })).rejects.toThrow('not any')
  })

  it('all tasks and threads, when stopped', async () => {
    const runner = runnerOf()
    const calls = [runner.run(endless, bytes()), runner.run(echo, bytes())]
    const ends = Promise.all(
      calls.map((call) => expect(call).rejects.toMatchObject({ code: 'ERR_TASKS_CLOSED' })),
    )
    await Promise.all([runner.stop(), runner.stop()])
    await ends
    expect(runner.load).toEqual({ running: 0, queued: 0 })
    await expect(runner.run(echo, bytes())).rejects.toMatchObject({ code: 'ERR_TASKS_CLOSED' })
  })
})

function dataAt(offset: number): Uint8Array {
  const segment = [0, ...i32Const(offset), 0x0b, 1, 0xff]
  return task({ run: i64Const(0), tail: wasm.section(11, wasm.vector([segment])) })
}

/** Builds a module whose third function is the start function and loops forever. */
function startsForEver(): Uint8Array {
  const { section, text, vector, functionType, I32, I64, body, u32 } = wasm
  const types = [functionType([I32], [I32]), functionType([I32, I32], [I64]), functionType([], [])]
  const exported = [
    [...text('memory'), 2, 0],
    [...text('alloc'), 0, 0],
    [...text('run'), 0, 1],
  ]
  const bodies = [body([], i32Const(0)), body([], i64Const(0)), body([], wasm.FOREVER)]
  return Uint8Array.from([
    ...wasm.ECHO.subarray(0, 8),
    ...section(1, vector(types)),
    ...section(3, vector([u32(0), u32(1), u32(2)])),
    ...section(5, vector([[0x01, 1, 1]])),
    ...section(7, vector(exported)),
    ...section(8, u32(2)),
    ...section(10, vector(bodies)),
  ])
}
