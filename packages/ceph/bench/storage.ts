/**
 * Benchmarks volumes over NBD against Ceph and qemu-nbd, in turn, all on the disk of `TMPDIR`. CPU
 * time is that of the servers; Ceph's client in fio is not counted. With `STORAGE_ENGINE=ceph`,
 * only the engine `ceph` is measured. With `STORAGE_ONLY=snapshots`, only the loads with a snapshot
 * are, which need no Ceph.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cpuSecondsOf } from '@mycelium/test-support/cpu-time'
import { median, spread } from '@mycelium/test-support/statistics'
import { missingTools } from '@mycelium/test-support/system'
import { whyNoLocalCeph } from '../src/testing.ts'
import { startCeph } from './storage/ceph.ts'
import type { Contender, Site } from './storage/contender.ts'
import { startEngines } from './storage/engines.ts'
import {
  afterSnapshot,
  durable,
  fill,
  large,
  type Load,
  small,
  withSavedChunks,
} from './storage/loads.ts'
import { startQemuNbd } from './storage/qemu-nbd.ts'

const SAMPLES = 5
const RATE = 'per s'
const COST = 'µs of CPU time'
const IS_ONLY_SNAPSHOTS = process.env['STORAGE_ONLY'] === 'snapshots'

type Sample = Record<typeof RATE | typeof COST, number>
type Side = readonly [Contender, Load]
interface Row {
  readonly ours: Side
  readonly peer: Side
  readonly unit: keyof Sample
}

/** Compares a volume that has a snapshot with `plain`, which has none. */
async function startSnapshotRows(site: Site, plain: Contender): Promise<Row[]> {
  const snapshotted = await startEngines(site, { copies: 3 })
  return [small('write', 16), large('write')].flatMap((load) =>
    [withSavedChunks(load), afterSnapshot(load)].map((held): Row => ({
      ours: [snapshotted, held],
      peer: [plain, load],
      unit: RATE,
    })),
  )
}

async function startRows(site: () => Site): Promise<Row[]> {
  if (IS_ONLY_SNAPSHOTS)
    return await startSnapshotRows(site(), await startEngines(site(), { copies: 3 }))
  const [write, read] = [small('write', 16), small('read', 16)]
  const alone = [write, read, large('write'), large('read')]
  const beside = (ours: Contender, peer: Contender, loads: readonly Load[]): Row[] =>
    loads.map((load) => ({ ours: [ours, load], peer: [peer, load], unit: RATE }))
  const { ceph, onCeph, rbd } = await startCeph(site())
  const ofCeph = beside(onCeph, rbd, [small('write', 1), ...alone])
  if (process.env['STORAGE_ENGINE'] === 'ceph') return ofCeph
  const direct = await startQemuNbd(site(), 'none')
  const cached = await startQemuNbd(site(), 'writeback')
  const one = await startEngines(site(), { copies: 1 })
  const three = await startEngines(site(), { copies: 3 })
  const encrypted = await startEngines(site(), { copies: 3, isEncrypted: true })
  const fallback = await startEngines(site(), { copies: 3, dataPath: 'typescript' })
  return [
    ...ofCeph,
    ...beside(three, ceph, [small('write', 1), write, small('write', 64), read, durable]),
    ...beside(three, ceph, [write, durable]).map((row): Row => ({ ...row, unit: COST })),
    ...beside(one, direct, alone),
    // Replicas use the page cache, so this server does too.
    ...beside(one, cached, alone),
    { ours: [three, durable], peer: [direct, write], unit: RATE },
    ...beside(three, direct, [durable]),
    ...beside(three, one, [durable]),
    ...beside(encrypted, three, [write]),
    ...beside(fallback, three, [write]),
    ...(await startSnapshotRows(site(), three)),
  ]
}

async function sampleOf([contender, load]: Side, folder: string): Promise<Sample> {
  await load.prepare?.(contender)
  // No contender should pay for the previous one's unwritten data.
  execFileSync('sync', ['--file-system', folder])
  const seconds = (): number => contender.pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0)
  const before = seconds()
  const { count, perSecond } = await load.run(contender)
  return { [RATE]: perSecond, [COST]: ((seconds() - before) / count) * 1e6 }
}

const nameOf = ([contender, load]: Side): string => `${contender.name}: ${load.name}`

async function measure(rows: readonly Row[], folder: string): Promise<object[]> {
  const sides = rows.flatMap(({ ours, peer }) => [ours, peer])
  for (const contender of new Set(sides.map(([one]) => one))) await fill(contender)
  const runs = new Map(sides.map((side) => [nameOf(side), { side, samples: [] as Sample[] }]))
  for (let round = 1; round <= SAMPLES; round++) {
    console.error(`round ${round} of ${SAMPLES}`)
    for (const { side, samples } of runs.values()) samples.push(await sampleOf(side, folder))
  }
  return rows.map(({ ours, peer, unit }) => {
    const valuesOf = (side: Side): number[] =>
      runs.get(nameOf(side))?.samples.map((sample) => sample[unit]) ?? []
    return {
      name: unit === COST ? `${nameOf(ours)}: cost` : nameOf(ours),
      unit,
      samples: SAMPLES,
      ours: median(valuesOf(ours)),
      oursSpread: spread(valuesOf(ours)),
      peerName: peer[1] === ours[1] ? peer[0].name : nameOf(peer),
      peer: median(valuesOf(peer)),
    }
  })
}

export async function bench(): Promise<readonly object[]> {
  const lack = missingTools(['fio'], 'fio') ?? (IS_ONLY_SNAPSHOTS ? undefined : whyNoLocalCeph())
  if (lack !== undefined) throw new Error(lack)
  const root = mkdtempSync(join(tmpdir(), 'storage-bench-'))
  await using stack = new AsyncDisposableStack()
  stack.defer(() => rmSync(root, { recursive: true }))
  return await measure(await startRows(() => ({ stack, folder: mkdtempSync(`${root}/`) })), root)
}
