/** Runs one block of the benchmark: all measurements of one contender, from start to stop. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Contender, KEYS } from './contender.ts'
import { LoadProcess } from './load-process.ts'
import type { RunOrder, Timed } from './orders.ts'
import { memoryMegabytes, processorMs } from './process-figures.ts'

const CALLERS = [1, 16, 64, 256] as const
const MIXED_CALLERS = 64
const PUT_SECONDS = 3
const GET_SECONDS = 2
/** The load that warms up the compilers and caches of both sides. */
const WARM_UP = { callers: 64, seconds: 2, putShare: 0.5 } as const

/** The wait before idle memory is measured, after which startup garbage is gone. */
const IDLE_MS = 2_000

const FAILOVERS = 2
/** The time from the start of the load to the kill. */
const KILL_AFTER_MS = 1_000

/** One measurement. Samples with the same name form a series. */
export interface Sample {
  readonly name: string
  readonly unit: string
  readonly value: number
  /**
   * Whether to report the maximum too.
   * @default false
   */
  readonly isWorstShown?: boolean
}

export interface BlockInit {
  /**
   * The duration of each load.
   * @default 3, or 2 for get-only loads
   */
  readonly seconds?: number | undefined
  /**
   * Measures only puts, with this many callers.
   * @default all loads, memory and failovers
   */
  readonly callers?: number | undefined
}

/**
 * Starts a contender, measures its throughput, latency, CPU time, memory and leader failover, and
 * stops it.
 *
 * Rejects if an acknowledged write is lost, or a read returns a wrong value.
 */
export async function measureBlock(
  contender: Contender,
  init: BlockInit = {},
): Promise<readonly Sample[]> {
  try {
    await contender.start()
    await delay(IDLE_MS)
    const idle = mean(memoryMegabytes(contender.members()).resident)
    await using load = new LoadProcess(contender.clientConfig)
    await load.fill()
    const warmUp = await load.run(WARM_UP)
    const throughput = await measureThroughput(contender, load, loadsOf(init))
    if (init.callers !== undefined) return throughput.samples
    const puts = KEYS + warmUp.puts.count + throughput.puts
    const memory = memoryMegabytes(contender.members())
    const failovers: Sample[] = []
    for (let round = 0; round < FAILOVERS; round++) {
      failovers.push(...(await measureFailover(contender, load)))
    }
    const unit = 'MB'
    return [
      ...throughput.samples,
      { name: 'puts before memory is measured', unit: 'puts', value: puts },
      { name: 'memory of a member, idle', unit, value: idle },
      { name: 'memory of a member, after the load', unit, value: mean(memory.resident) },
      { name: 'memory, peak of the largest member', unit, value: Math.max(...memory.peak) },
      ...failovers,
    ]
  } finally {
    await contender.stop()
  }
}

type Load = Omit<RunOrder, 'kind'>

function loadsOf({ seconds, callers }: BlockInit): readonly Load[] {
  const puts = { seconds: seconds ?? PUT_SECONDS, putShare: 1 }
  if (callers !== undefined) return [{ ...puts, callers }]
  const gets = { seconds: seconds ?? GET_SECONDS, putShare: 0 }
  return [
    ...[puts, gets].flatMap((kind) => CALLERS.map((callers) => ({ ...kind, callers }))),
    { ...puts, callers: MIXED_CALLERS, putShare: 0.5 },
  ]
}

async function measureThroughput(
  contender: Contender,
  load: LoadProcess,
  loads: readonly Load[],
): Promise<{ readonly samples: readonly Sample[]; readonly puts: number }> {
  const samples: Sample[] = []
  let puts = 0
  for (const order of loads) {
    const beforeMs = processorMs(contender.members())
    const report = await load.run(order)
    const membersMs = processorMs(contender.members()) - beforeMs
    puts += report.puts.count
    const operations = report.puts.count + report.gets.count
    if (report.failed > 0) {
      console.error(`${contender.name}: ${report.failed} of ${operations} operations failed`)
    }
    const { callers, seconds, putShare } = order
    const kind = putShare === 1 ? 'put' : putShare === 0 ? 'get' : 'mixed'
    const what = `${kind}, ${callers} ${callers === 1 ? 'caller' : 'callers'}`
    const unit = kind === 'mixed' ? 'us per operation' : `us per ${kind}`
    const costUs = (ms: number): number => (ms * 1_000) / operations
    samples.push(
      { name: `${what}: rate`, unit: 'per s', value: operations / seconds },
      ...latencies(kind === 'mixed' ? `${what}: put` : what, report.puts),
      ...latencies(kind === 'mixed' ? `${what}: get` : what, report.gets),
      { name: `${what}: CPU time of the members`, unit, value: costUs(membersMs) },
      { name: `${what}: CPU time of the client`, unit, value: costUs(report.processorMs) },
    )
  }
  return { samples, puts }
}

function latencies(what: string, { count, ...quantiles }: Timed): readonly Sample[] {
  if (count === 0) return []
  const names = { p50: 'p50', p90: 'p90', p99: 'p99', p999: 'p99.9' } as const
  return Object.entries(names).map(([field, name]) => ({
    name: `${what}: ${name}`,
    unit: 'ms',
    value: quantiles[field as keyof typeof names],
  }))
}

/** Kills the leader under load, restarts it, and reads back all acknowledged writes. */
async function measureFailover(
  contender: Contender,
  load: LoadProcess,
): Promise<readonly Sample[]> {
  const underway = load.failOver()
  const killed = (async () => {
    await delay(KILL_AFTER_MS)
    const { pid } = await contender.leader()
    load.kill(pid)
    return pid
  })()
  const [{ recoveryMs, gapMs }, pid] = await Promise.all([underway, killed])
  await contender.restart(pid)
  const { acknowledged, lost } = await load.verify()
  if (lost > 0) {
    throw new Error(`${contender.name} lost ${lost} of ${acknowledged} acknowledged writes`)
  }
  const rest = { unit: 'ms', isWorstShown: true } as const
  return [
    { name: 'failover: first put after the kill', value: recoveryMs, ...rest },
    { name: 'failover: longest time without a put', value: gapMs, ...rest },
  ]
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
