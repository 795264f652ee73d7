/**
 * Measures membership with real daemons on loopback, and then the same with serf (from Debian): how
 * long a network takes to form, and how soon all know of a new node, a killed one and a frozen one.
 * It also counts the live nodes that look dead while busy loops take the CPUs.
 *
 * `BENCH_NODES` (100) sets the size, `BENCH_MESH_NODES` (32) the setting `meshNodes`, and
 * `BENCH_LOAD_SECONDS` (20) the duration of the load. 100 daemons need about 8 GB of memory.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { cpuSecondsOf } from '@mycelium/test-support/cpu-time'
import { type Agent, Agents, type Product, until } from './gossip/agents.ts'
import { mycelium, serf } from './gossip/products.ts'

const NODES_MAX = 200
const BUSY_LOOPS_PER_CORE = 8
const IDLE_MS = 10_000
/** The links that were opened while the network formed close after 35 s without a message. */
const SETTLE_MS = 45_000

const UNITS = {
  'start of the second node until all know all': 's',
  'start of the last node until all know all': 's',
  'a new node, from the first that knows it to the last': 'ms',
  'CPU time of an idle node': 'ms/s',
  'live nodes that never looked dead to any other, also under load': 'nodes',
  'kill until all know': 's',
  'freeze until all know': 's',
} as const
type Figures = Record<keyof typeof UNITS, number>

function setting(name: string, fallback: number, min: number, max: number): number {
  const value = Number(process.env[name] ?? fallback)
  if (Number.isInteger(value) && value >= min && value <= max) return value
  throw new RangeError(`${name} must be a whole number from ${min} to ${max}, got ${value}`)
}

export async function bench(): Promise<readonly object[]> {
  const count = setting('BENCH_NODES', 100, 6, NODES_MAX)
  const meshNodes = setting('BENCH_MESH_NODES', 32, 2, NODES_MAX)
  const loadMs = 1_000 * setting('BENCH_LOAD_SECONDS', 20, 0, 600)
  if (spawnSync('serf', ['version']).status !== 0) throw new Error('install serf (Debian: serf)')
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-bench-'))
  const ours = await measure(mycelium(folder, meshNodes), count, loadMs).finally(() =>
    rmSync(folder, { recursive: true, maxRetries: 3 }),
  )
  console.error(`ours: ${JSON.stringify(ours)}`)
  const peer = await measure(await serf(count), count, loadMs)
  return Object.entries(UNITS).map(([name, unit]) => ({
    ...{ name: `${count} nodes: ${name}`, unit, samples: 1, oursSpread: 0, peerName: 'serf' },
    ours: ours[name as keyof Figures],
    peer: peer[name as keyof Figures],
  }))
}

async function measure(product: Product, count: number, loadMs: number): Promise<Figures> {
  await using agents = new Agents(product)
  const { all } = agents
  await agents.start(await product.prepare(0))
  const waiting: Awaited<ReturnType<Product['prepare']>>[] = []
  for (let index = 1; index < count; index++) waiting.push(await product.prepare(index))
  const newcomer = waiting.pop()
  if (newcomer === undefined) throw new RangeError(`count must be at least 2, got ${count}`)
  const startedAt = performance.now()
  const knowAll = (): boolean => all.every(({ alive }) => alive.size === all.length)
  let lastAt = startedAt
  // All share the CPUs of one machine, so each waits until its predecessor has joined.
  for (const next of waiting) {
    lastAt = performance.now()
    await agents.start(next)
    await until(`all ${all.length} know all`, knowAll)
    if (all.length % 10 === 0) note(`${all.length} nodes after s`, (lastAt - startedAt) / 1_000)
  }
  const formedAt = performance.now()
  note(
    'seconds from the second and the last start',
    [startedAt, lastAt].map((at) => (formedAt - at) / 1_000),
  )
  await delay(SETTLE_MS)
  note('live nodes that looked dead while the network formed', accusedBy(all))
  const idleCpu = note('idle CPU time in ms/s', await idleCpuOf(all))
  const { name } = await agents.start(newcomer)
  await until('all know the new node', knowAll)
  const heard = all.slice(0, -1).map(({ heardAt }) => heardAt.get(name) ?? Number.NaN)
  const spreadMs = note('a new node in ms', Math.max(...heard) - Math.min(...heard))
  await load(loadMs)
  // An accusation that the load has caused may be shown only after it.
  await delay(IDLE_MS)
  const accused = note('live nodes that looked dead, also under load', accusedBy(all))
  await until('all are alive after the load', knowAll)
  return {
    'start of the second node until all know all': (formedAt - startedAt) / 1_000,
    'start of the last node until all know all': (formedAt - lastAt) / 1_000,
    'a new node, from the first that knows it to the last': spreadMs,
    'CPU time of an idle node': idleCpu,
    'live nodes that never looked dead to any other, also under load': count - accused,
    'kill until all know': note('kill in s', await fail(all, 'SIGKILL')),
    'freeze until all know': await fail(all.slice(0, -1), 'SIGSTOP'),
  }
}

function accusedBy(agents: readonly Agent[]): number {
  return new Set(agents.flatMap(({ accused }) => [...accused])).size
}

/** Prints a figure at once, so that a timeout in a later step does not lose it. */
function note<Value>(what: string, value: Value): Value {
  console.error(`${what}: ${JSON.stringify(value)}`)
  return value
}

/** Runs busy loops, which end by themselves. */
async function load(ms: number): Promise<void> {
  const loop = `for (const end = Date.now() + ${ms}; Date.now() < end; );`
  const length = ms === 0 ? 0 : BUSY_LOOPS_PER_CORE * availableParallelism()
  const run = () => once(spawn(process.execPath, ['-e', loop], { stdio: 'ignore' }), 'exit')
  await Promise.all(Array.from({ length }, run))
}

async function idleCpuOf(agents: readonly Agent[]): Promise<number> {
  const total = (): number =>
    agents.reduce((sum, { child }) => sum + cpuSecondsOf(child.pid ?? 0), 0)
  const before = total()
  await delay(IDLE_MS)
  return (1e6 * (total() - before)) / agents.length / IDLE_MS
}

/** Sends a signal to the last agent, and returns the seconds until all others know. */
async function fail(agents: readonly Agent[], signal: NodeJS.Signals): Promise<number> {
  const [victim, others] = [agents.at(-1), agents.slice(0, -1)]
  const failedAt = performance.now()
  victim?.child.kill(signal)
  await until(`all notice ${signal}`, () =>
    others.every(({ alive }) => !alive.has(victim?.name ?? '')),
  )
  return (performance.now() - failedAt) / 1_000
}
