/** One measurement on the sending side of the link. */
import { execFile } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Exchange } from './client-port.ts'

/** The time from the start of the load until it counts as steady. */
const ONSET_MS = 2_000
const POLL_MS = 20

export interface Sample {
  /** The rate of the link, with all headers. */
  readonly sentBytesPerSecond: number
  readonly writtenBytesPerSecond: number
  /** For each request under the steady load, the time from its answer until the release. */
  readonly outputWaitsMs: readonly number[]
  /** For each request since the load began, the time until its answer was released. */
  readonly requestWaitsMs: readonly number[]
}

export interface SampleSource {
  readonly exchanges: readonly Exchange[]
  writtenBytes(): number
}

/** Returns what the shaper has passed. Unlike the device, it counts the header of each segment. */
async function sentBytes(): Promise<number> {
  const { stdout } = await promisify(execFile)('tc', ['-statistics', '-json', 'qdisc', 'show'])
  const queues = JSON.parse(stdout) as readonly { readonly kind: string; readonly bytes: number }[]
  return queues.find(({ kind }) => kind === 'tbf')?.bytes ?? Number.NaN
}

/** Measures a load that has just begun, until each request of that time has its answer. */
export async function takeSample(source: SampleSource, seconds: number): Promise<Sample> {
  const count = async (): Promise<{ sent: number; written: number; at: number }> => ({
    sent: await sentBytes(),
    written: source.writtenBytes(),
    at: performance.now(),
  })
  const beganAt = performance.now()
  await delay(ONSET_MS)
  const first = await count()
  await delay(seconds * 1_000)
  const last = await count()
  while ((source.exchanges.at(-1)?.askedAt ?? 0) < last.at) await delay(POLL_MS)
  const since = (at: number): Exchange[] =>
    source.exchanges.filter(({ askedAt }) => askedAt >= at && askedAt < last.at)
  const elapsed = (last.at - first.at) / 1_000
  return {
    sentBytesPerSecond: (last.sent - first.sent) / elapsed,
    writtenBytesPerSecond: (last.written - first.written) / elapsed,
    outputWaitsMs: since(first.at).map(({ answeredAt, releasedAt }) => releasedAt - answeredAt),
    requestWaitsMs: since(beganAt).map(({ askedAt, releasedAt }) => releasedAt - askedAt),
  }
}
