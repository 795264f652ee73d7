/**
 * Compares the store of `@mycelium/spores` with etcd. Each has three member processes on loopback,
 * and this process calls it with its npm client. It also measures an idle member, the failover of
 * `replicate` and a large state of `consensus()`. All rows take about five minutes.
 *
 * - `BENCH_KIND`: some of `calls,idle,memory,replicate,bft`.
 * - `BENCH_SECONDS`: the length of a sample of calls, 2 by default. The other times follow it.
 * - `BENCH_MEGABYTES`: the values for the row of the memory, 45 by default.
 * - `BENCH_RELEASE`: a built checkout of 1b4e6eed. Without it, the first run builds one.
 */
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { benchKinds, benchNumber } from '@mycelium/test-support/bench-settings'
import { buildRelease } from '@mycelium/test-support/release-checkouts'
import { root } from '@mycelium/test-support/system'
import { figure, rateOf } from './lan/kit.ts'
import { processorMsOf } from './lan/process-use.ts'
import type { Member } from './primary/contender.ts'
import { memoryMegabytes } from './primary/process-figures.ts'
import { startEtcd, startMembers, startStore } from './store/systems.ts'

const RELEASE = '1b4e6eed'
const SAMPLES = 5
const SAMPLE_MS = 1_000 * benchNumber('SECONDS', 2)
const KEYS = 10_000
const INCREMENTERS = 30
const FILLERS = 64

type Call = (caller: number, count: number) => Promise<unknown>

/** Returns the calls per second of callers that each wait for their previous call. */
async function callRate(callers: number, call: Call): Promise<number> {
  let count = 0
  const [rate, endsAt] = [rateOf(() => count), performance.now() + SAMPLE_MS]
  const run = async (caller: number): Promise<void> => {
    while (performance.now() < endsAt) await call(caller, count++)
  }
  await Promise.all(Array.from({ length: callers }, (_, caller) => run(caller)))
  return rate()
}

/** Measures two kinds of calls in turn, after one sample of each that warms them up. */
async function compareCalls(
  [name, peerName]: readonly [string, string],
  callers: number,
  calls: { readonly ours: Call; readonly peer: Call },
): Promise<object> {
  const [ours, peer]: [number[], number[]] = [[], []]
  while (ours.length <= SAMPLES) {
    ours.push(await callRate(callers, calls.ours))
    peer.push(await callRate(callers, calls.peer))
  }
  return figure(name, 'calls/s', ours.slice(1), peerName, peer.slice(1))
}

async function calls(stack: AsyncDisposableStack): Promise<object[]> {
  const [{ client: store }, etcd] = [await startStore(stack), await startEtcd(stack)]
  const value = randomBytes(100)
  const puts = {
    ours: (_: number, count: number) => store.put(`key/${count % KEYS}`, value),
    peer: (_: number, count: number) => etcd.put(`key/${count % KEYS}`, value),
  }
  // The compilers of a new process need many calls, which one caller would take minutes to make.
  const many = await compareCalls(['puts of 64 callers', etcd.name], 64, puts)
  return [
    await compareCalls(['puts of one caller', etcd.name], 1, puts),
    many,
    await compareCalls(['increments of one key by 30 callers', 'puts on 30 keys'], INCREMENTERS, {
      ours: () => store.increment('counter'),
      peer: (caller, count) => store.put(`own/${caller}`, String(count)),
    }),
  ]
}

/** Both stores run at the same time. A sample is the mean of a leader and its two followers. */
async function idle(stack: AsyncDisposableStack): Promise<object[]> {
  const checkouts = [root, process.env['BENCH_RELEASE'] ?? buildRelease(RELEASE)]
  const stores = await Promise.all(checkouts.map((checkout) => startMembers(stack, checkout)))
  const meanMs = (members: readonly Member[]): number =>
    members.reduce((sum, { pid }) => sum + processorMsOf(pid), 0) / members.length
  await delay(5 * SAMPLE_MS)
  const [ours, peer]: [number[], number[]] = [[], []]
  while (ours.length < SAMPLES) {
    const rates = stores.map(({ members }) => rateOf(() => meanMs(members)))
    await delay(2 * SAMPLE_MS)
    for (const [index, rate] of rates.entries()) (index === 0 ? ours : peer).push(rate())
  }
  return [figure('CPU time of an idle member', 'ms/s', ours, RELEASE, peer)]
}

async function memory(stack: AsyncDisposableStack): Promise<object[]> {
  const [megabytes, waitMs] = [benchNumber('MEGABYTES', 45), 30 * SAMPLE_MS]
  const [store, etcd] = [await startStore(stack), await startEtcd(stack)]
  const residents: Promise<readonly number[]>[] = []
  for (const [{ members }, writer] of [
    [store, store.client],
    [etcd, etcd],
  ] as const) {
    let count = 0
    const fill = async (): Promise<void> => {
      while (count < 1_000 * megabytes) await writer.put(`key/${count++}`, randomBytes(1_000))
    }
    await Promise.all(Array.from({ length: FILLERS }, fill))
    residents.push(delay(waitMs).then(() => memoryMegabytes(members).resident))
  }
  const [ours = [], peer = []] = await Promise.all(residents)
  const name = `memory of a member with ${megabytes} MB of values, ${waitMs / 1_000} s later`
  return [figure(name, 'MB', ours, etcd.name, peer)]
}

/** Runs the benchmark of another package in a process of its own. */
async function figuresOf(name: string): Promise<object[]> {
  const args = [...process.execArgv, join(root, 'scripts/bench.ts'), name, '--output', 'json']
  const { stdout } = await promisify(execFile)(process.execPath, args)
  return (JSON.parse(stdout.trimEnd().split('\n').at(-1) ?? '') as { figures: object[] }).figures
}

const KINDS = {
  calls,
  idle,
  memory,
  replicate: () => figuresOf('replicate'),
  bft: () => figuresOf('bft-state'),
}

export async function bench(): Promise<readonly object[]> {
  const figures: object[] = []
  for (const kind of benchKinds(Object.keys(KINDS) as (keyof typeof KINDS)[])) {
    console.error(`measuring ${kind}`)
    await using stack = new AsyncDisposableStack()
    figures.push(...(await KINDS[kind](stack)))
  }
  return figures
}
