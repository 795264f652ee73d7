/**
 * Measures sequential puts by one caller on the shared state, its floor (a minimal baseline) and
 * etcd, set up as in the benchmark `primary`. All three run at once and take short turns, because a
 * shared machine's speed changes within seconds.
 *
 * V8 fully optimizes a function after 3,000 calls, so a daemon's first puts get their own row.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { median, spread } from '@mycelium/test-support/statistics'
import type { Store } from './primary/contender.ts'
import { createEtcdContender } from './primary/etcd.ts'
import { createFloor } from './primary/floor.ts'
import { LoadProcess } from './primary/load-process.ts'
import { createMyceliumContender } from './primary/mycelium.ts'
import { processorMs } from './primary/process-figures.ts'
import { createDiskFolder, findProgram } from './primary/setting.ts'

const TURN = { callers: 1, seconds: 0.5, putShare: 1 } as const
const FIRST_TURNS = 6
const WARM_UP_PUTS = 10_000
const WARM_TURNS = 15

const FIGURES = [
  { field: 'rate', name: 'rate', unit: 'per s' },
  { field: 'medianMs', name: 'p50', unit: 'ms' },
  { field: 'membersUs', name: 'processor time of the members', unit: 'us per put' },
] as const

type Turn = Readonly<Record<(typeof FIGURES)[number]['field'], number>>

class Runner {
  readonly store: Store
  readonly load: LoadProcess
  puts = 0

  constructor(store: Store) {
    this.store = store
    this.load = new LoadProcess(store.clientConfig)
  }

  async turn(): Promise<Turn> {
    const beforeMs = processorMs(this.store.members())
    const { puts, failed } = await this.load.run(TURN)
    if (failed > 0) throw new Error(`${this.store.name}: ${failed} puts failed`)
    const membersUs = ((processorMs(this.store.members()) - beforeMs) * 1_000) / puts.count
    this.puts += puts.count
    return { rate: puts.count / TURN.seconds, medianMs: puts.p50, membersUs }
  }
}

/** Returns rows that compare each runner with the first. */
async function compare(when: string, runners: readonly Runner[], count: number): Promise<object[]> {
  const all = runners.map((runner) => ({ runner, turns: [] as Turn[] }))
  for (let round = 0; round < count; round++) {
    for (const { runner, turns } of all) turns.push(await runner.turn())
  }
  return FIGURES.flatMap(({ field, name, unit }) => {
    const [peer, ...others] = all.map(({ runner, turns }) => ({
      of: runner.store.name,
      values: turns.map((turn) => turn[field]),
    }))
    return others.map(({ of, values }) => ({
      ...{ name: `${when}: ${name}, ${of}`, unit, samples: count },
      ...{ ours: median(values), oursSpread: spread(values) },
      ...{ peerName: peer?.of, peer: median(peer?.values ?? []) },
    }))
  })
}

export async function bench(): Promise<readonly object[]> {
  const etcd = findProgram()
  await using ends = new AsyncDisposableStack()
  const { path } = ends.use(createDiskFolder())
  const makers = [
    (folder: string) => createEtcdContender(etcd, folder),
    createMyceliumContender,
    createFloor,
  ]
  const runners: Runner[] = []
  for (const [index, make] of makers.entries()) {
    const folder = join(path, String(index))
    mkdirSync(folder)
    const store = await make(folder)
    ends.defer(() => store.stop())
    await store.start()
    const runner = new Runner(store)
    ends.use(runner.load)
    runners.push(runner)
  }
  const first = await compare('first puts', runners, FIRST_TURNS)
  for (const runner of runners) while (runner.puts < WARM_UP_PUTS) await runner.turn()
  const when = `after ${WARM_UP_PUTS.toLocaleString('en')} puts`
  return [...first, ...(await compare(when, runners, WARM_TURNS))]
}
