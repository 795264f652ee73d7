/**
 * Compares a one-thread runner's tasks per second with an equivalent plain function in a worker
 * thread, called by `postMessage`. The difference is the cost of the sandbox, the limits and a
 * fresh memory per task. Many tasks are queued, as on a busy worker.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { createSystemClock } from '@mycelium/identity'
import { createTaskRunner, loadTaskModule } from '../src/index.ts'
import { SUM } from '../test/kit/wasm.ts'

const TASKS = 1_000
/** The number of concurrent tasks. */
const AT_A_TIME = 32
const SAMPLES = 7
const INPUTS_BYTES = [64, 16_384] as const

/** A worker that computes the same sum in JavaScript. */
const PLAIN = `
const { parentPort } = require('node:worker_threads')
parentPort.on('message', ({ id, input }) => {
  let sum = 0
  for (const byte of input) sum = (sum + byte) | 0
  parentPort.postMessage({ id, sum })
})`

type Compute = (input: Uint8Array) => Promise<number>

/** Measures tasks per second. */
async function measure(compute: Compute, input: Uint8Array): Promise<number> {
  const expected = input.reduce((sum, byte) => sum + byte, 0)
  let left = TASKS
  const work = async (): Promise<void> => {
    while (left-- > 0) {
      const sum = await compute(input)
      if (sum !== expected) throw new Error(`the sum is ${sum}, not ${expected}`)
    }
  }
  const startMs = performance.now()
  await Promise.all(Array.from({ length: AT_A_TIME }, work))
  return (1e3 * TASKS) / (performance.now() - startMs)
}

function plainWorker(): { readonly compute: Compute; readonly worker: Worker } {
  const worker = new Worker(PLAIN, { eval: true })
  const waiting = new Map<number, (sum: number) => void>()
  let calls = 0
  worker.on('message', ({ id, sum }: { readonly id: number; readonly sum: number }) => {
    waiting.get(id)?.(sum)
    waiting.delete(id)
  })
  const compute: Compute = async (input) =>
    await new Promise((resolve) => {
      waiting.set(++calls, resolve)
      worker.postMessage({ id: calls, input })
    })
  return { compute, worker }
}

function quantile(values: readonly number[], part: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.floor(part * (sorted.length - 1))] ?? 0
}

export async function bench(): Promise<readonly object[]> {
  const runner = createTaskRunner({ clock: createSystemClock() }, { threadsMax: 1 })
  const module = loadTaskModule(SUM)
  const task: Compute = async (input) => {
    const output = await runner.run(module, input)
    return new DataView(output.buffer).getInt32(0, true)
  }
  const { compute: plain, worker } = plainWorker()
  await once(worker, 'online')
  const figures: object[] = []
  for (const bytes of INPUTS_BYTES) {
    const input = Uint8Array.from({ length: bytes }, (_, at) => at % 251)
    const ours: number[] = []
    const peer: number[] = []
    await measure(task, input) // Warm up both before measuring.
    await measure(plain, input)
    for (let sample = 0; sample < SAMPLES; sample++) {
      ours.push(await measure(task, input))
      peer.push(await measure(plain, input))
    }
    figures.push({
      name: `tasks with an input of ${bytes} bytes, one thread`,
      unit: 'tasks/s',
      samples: SAMPLES,
      ours: quantile(ours, 0.5),
      oursSpread: quantile(ours, 0.75) - quantile(ours, 0.25),
      peerName: 'a plain function in a worker thread',
      peer: quantile(peer, 0.5),
    })
  }
  await runner.stop()
  await worker.terminate()
  return figures
}
