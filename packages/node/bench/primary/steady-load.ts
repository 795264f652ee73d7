/** The closed-loop load of puts and gets that measures throughput and latency. */
import { randomBytes } from 'node:crypto'
import { createHistogram, type RecordableHistogram } from 'node:perf_hooks'
import { setTimeout as delay } from 'node:timers/promises'
import { type Client, KEYS, VALUE_BYTES } from './contender.ts'
import type { RunOrder, RunReport, Timed } from './orders.ts'

const FILL_CALLERS = 64

/** The pause after a failed operation, so that a caller does not spin on immediate errors. */
export const PAUSE_MS = 5

const NS_PER_MS = 1e6
/**
 * The histogram's range in nanoseconds, which exceeds any client timeout. Errors are below 0.1 %.
 */
const LATENCY = { lowest: 1, highest: 1e11, figures: 3 } as const

const keys: readonly string[] = Array.from(
  { length: KEYS },
  (_, index) => `steady/${String(index).padStart(5, '0')}`,
)
/** Incompressible filler bytes. */
const filler = randomBytes(VALUE_BYTES)

/** Returns a value that contains its key's index, so that a read can be verified. */
export function valueOf(index: number): Buffer {
  const value = Buffer.from(filler)
  value.writeUInt32LE(index)
  return value
}

/** Returns whether `value` is what {@link valueOf} returns for `index`. */
export function isValueOf(index: number, value: Buffer): boolean {
  return value.length === VALUE_BYTES && value.readUInt32LE() === index
}

/** Puts each key once. */
export async function fill(client: Client): Promise<void> {
  let next = 0
  await inParallel(FILL_CALLERS, async () => {
    while (next < KEYS) await put(client, next++)
  })
}

/** Runs the load. It counts failed operations, and rejects if a read returns a wrong value. */
export async function run(client: Client, order: RunOrder): Promise<RunReport> {
  const [puts, gets] = [createHistogram(LATENCY), createHistogram(LATENCY)]
  let failed = 0
  const before = process.cpuUsage()
  const endMs = performance.now() + order.seconds * 1_000
  await inParallel(order.callers, async () => {
    for (;;) {
      const index = Math.floor(Math.random() * KEYS)
      const isPut = Math.random() < order.putShare
      const startMs = performance.now()
      if (startMs >= endMs) return
      try {
        const value = isPut ? await put(client, index) : await client.get(keys[index] ?? '')
        const nowMs = performance.now()
        if (!isPut) check(index, value)
        if (nowMs < endMs) record(isPut ? puts : gets, nowMs - startMs)
      } catch (error) {
        if (error instanceof WrongValueError) throw error
        failed++
        await delay(PAUSE_MS)
      }
    }
  })
  const { user, system } = process.cpuUsage(before)
  return { puts: timed(puts), gets: timed(gets), failed, processorMs: (user + system) / 1_000 }
}

class WrongValueError extends Error {
  override readonly name = 'WrongValueError'
}

function check(index: number, value: Uint8Array | undefined): void {
  if (value && isValueOf(index, Buffer.from(value))) return
  throw new WrongValueError(`a get of ${keys[index]} returned ${value ? 'another' : 'no'} value`)
}

async function put(client: Client, index: number): Promise<undefined> {
  await client.put(keys[index] ?? '', valueOf(index))
}

function record(histogram: RecordableHistogram, ms: number): void {
  histogram.record(Math.max(1, Math.round(ms * NS_PER_MS)))
}

function timed(histogram: RecordableHistogram): Timed {
  const { count } = histogram
  const at = (percent: number): number =>
    count === 0 ? 0 : histogram.percentile(percent) / NS_PER_MS
  return { count, p50: at(50), p90: at(90), p99: at(99), p999: at(99.9) }
}

/** Runs `count` callers concurrently. */
export async function inParallel(count: number, caller: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: count }, caller))
}
