import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { readdirSync } from 'node:fs'
import { getPriority } from 'node:os'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import type { ProgramProgress } from '../../src/core/program.ts'
import type { ExecutionInit } from '../../src/program/execution.ts'
import { prepareModule } from '../../src/program/prepare-module.ts'
import { sampleModule } from '../../src/program/samples.ts'
import { startProgram } from '../../src/program/start-program.ts'
import { noBinaryen, program } from './kit/modules.ts'
import {
  data,
  delivered,
  digest,
  event,
  initOf,
  type Run,
  run,
  SNAPSHOT,
  START_MS,
  written,
} from './kit/run.ts'

const PRINT = '(i32.store #4 #1) (drop (call $fd_write #1 #0 #1 #8))'
const SPIN = '(loop $spin (br $spin))'

beforeEach(({ skip }) => skip(noBinaryen !== undefined, noBinaryen))

function start(init: ExecutionInit) {
  const seen: Run & { progress?: ProgramProgress } = { outputs: [], snapshots: [] }
  const changes = new EventEmitter()
  const running = startProgram(init, {
    progressed(progress) {
      seen.outputs.push(...progress.outputs)
      seen.progress = progress
      changes.emit('change')
    },
    captured: (snapshot) => void changes.emit('change', seen.snapshots.push(snapshot)),
    failed: (failure) => void changes.emit('change', (seen.failure = failure)),
  })
  onTestFinished(() => running.stop())
  const until = async (condition: () => unknown): Promise<void> => {
    while (!condition() && seen.failure === undefined) await once(changes, 'change')
  }
  return { running, seen, until, ended: () => until(() => seen.outputs.at(-1)?.type === 'exit') }
}

it('copies more than its queue holds, and continues from a snapshot', async () => {
  const init = initOf(await prepareModule(await sampleModule('cat')), {
    files: [{ path: '/a/b', bytes: Buffer.from('c') }],
  })
  const parts = Array.from({ length: 12 }, () => randomBytes(200_001))
  const inputs = [...parts.flatMap((part) => [data(0, part), delivered(1, 2 ** 40)]), SNAPSHOT]
  const first = start(init)
  first.running.push(inputs)
  await first.until(() => first.seen.snapshots.length)
  expect(digest(written(first.seen, 1))).toBe(digest(Buffer.concat(parts)))
  expect(first.seen.progress).toMatchObject({ takenCount: 25, memoryBytes: 65_536 + 3 * 512 + 1 })
  expect(first.seen.snapshots.map(digest)).toEqual(run(init, inputs).snapshots.map(digest))

  const second = start({ ...init, snapshot: first.seen.snapshots[0] as Uint8Array })
  second.running.push([data(0, 'end'), event('end', 0)])
  await second.ended()
  expect(second.seen.outputs).toContainEqual({ type: 'end', stream: 1, offset: 2_400_015 })
  expect(second.seen.outputs.at(-1)).toEqual({ type: 'exit', code: 0 })
})

it('runs at a low priority, and reports a timer and a write before an endless loop', async () => {
  const sleep = '(i32.store #536 #50000000) (drop (call $poll_oneoff #512 #576 #1 #68))'
  const module = await program(`${sleep} ${PRINT} ${SPIN}`)
  const [priority, threads] = [getPriority(), readdirSync('/proc/self/task')]
  const { running, seen, until } = start(initOf(module))
  await until(() => seen.progress?.isWaiting)
  expect(seen.progress).toMatchObject({ takenCount: 0, deadlineMs: START_MS + 50 })
  const added = readdirSync('/proc/self/task').filter((id) => !threads.includes(id))
  expect(added.map((id) => getPriority(Number(id)))).toContain(Math.max(priority, 3))
  expect(getPriority()).toBe(priority)
  running.push([{ type: 'time', atMs: START_MS + 50 }])
  await until(() => seen.outputs.length)
  await running.stop()
  expect(seen.progress).toMatchObject({ takenCount: 1, isWaiting: false, deadlineMs: undefined })
  expect(seen.failure).toBeUndefined()
})

it.each([
  ['cpu-time', SPIN, 30],
  ['stack', '(call $down)', 60_000],
])('fails with %s after its earlier outputs', async (failure, body, computeMsMax) => {
  const module = await program(`${PRINT} ${body}`, '(memory 1) (func $down (call $down))')
  const { seen, ended } = start(initOf(module, { computeMsMax }))
  await ended()
  expect(seen).toMatchObject({ failure, outputs: [{ type: 'data' }] })
})

it('fails, instead of telling the program, if the machine refuses memory', async () => {
  const input = await program('(call $proc_exit (memory.grow #200))')
  const args = [
    '--conditions=@mycelium/source',
    '--wasm-max-mem-pages=100',
    `${import.meta.dirname}/programs/print-failure.ts`,
  ]
  expect(String(execFileSync(process.execPath, args, { input }))).toMatch(/^memory: this machine/)
})

it('refuses a short seed', () => {
  expect(() => start(initOf(new Uint8Array(0), { seed: new Uint8Array(31) }))).toThrow(/^seed/)
})
