/**
 * Measures the CPU time of an idle daemon of two machines with a witness: alone, and with two idle
 * projects of nginx. A pair of release 1b4e6eed runs at the same time. It needs root.
 *
 * - `BENCH_KIND`: some of `alone,projects`.
 * - `BENCH_SECONDS`: the wait before each measurement, 300 by default. Sampling takes half that.
 * - `BENCH_RELEASE`: a built checkout of 1b4e6eed. Without it, the first run builds one.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { benchKinds, benchNumber } from '@mycelium/test-support/bench-settings'
import { buildRelease } from '@mycelium/test-support/release-checkouts'
import { root } from '@mycelium/test-support/system'
import { formLanOf } from './lan/checkout-lan.ts'
import { figure, interruption, rateOf } from './lan/kit.ts'
import { processorMsOf } from './lan/process-use.ts'
import type * as Load from './load/file-server.ts'

const RELEASE = '1b4e6eed'
const SAMPLES = 5
const WAIT_MS = benchNumber('SECONDS', 300) * 1_000
const SAMPLE_MS = WAIT_MS / 2 / SAMPLES
const PROJECTS = ['one', 'two']
const TITLES = { alone: 'alone', projects: 'with two projects' } as const

interface Pair {
  /** Returns the mean CPU time that its two daemons have used, in ms. */
  usedMs(): number
  deployProjects(): Promise<void>
}

async function formPair(
  ends: AsyncDisposableStack,
  checkout: string,
  signal: AbortSignal,
): Promise<Pair> {
  const { lan, folder, load, useProgram } = await formLanOf(checkout, { ends, signal })
  const { FileServer } = (await load('node/bench/load/file-server.ts')) as typeof Load
  return {
    usedMs: () =>
      lan.nodes.reduce((sum, { pid = 0 }) => sum + processorMsOf(pid), 0) / lan.nodes.length,
    deployProjects: async () => {
      useProgram()
      for (const name of PROJECTS) await FileServer.deploy({ lan, folder, name, survive: 'memory' })
    },
  }
}

export async function bench(): Promise<readonly object[]> {
  const kinds = benchKinds(['alone', 'projects'])
  const release = process.env['BENCH_RELEASE'] ?? buildRelease(RELEASE)
  const signal = interruption()
  await using ends = new AsyncDisposableStack()
  const pairs = [await formPair(ends, root, signal), await formPair(ends, release, signal)]
  const figures: object[] = []
  for (const kind of kinds) {
    if (kind === 'projects') for (const pair of pairs) await pair.deployProjects()
    console.error(`measuring ${TITLES[kind]}`)
    await delay(WAIT_MS, undefined, { signal })
    const [ours, peer]: [number[], number[]] = [[], []]
    while (ours.length < SAMPLES) {
      const rates = pairs.map((pair) => rateOf(() => pair.usedMs()))
      await delay(SAMPLE_MS, undefined, { signal })
      for (const [index, rate] of rates.entries()) (index === 0 ? ours : peer).push(rate())
    }
    const name = `CPU time of an idle daemon of a pair, ${TITLES[kind]}`
    figures.push(figure(name, 'ms/s', ours, RELEASE, peer))
  }
  return figures
}
