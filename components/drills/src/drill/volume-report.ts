import type { EngineName } from '@mycelium/storage/component'
import type { BlockFinding } from '../core/block-ledger.ts'
import { medianOf } from './report.ts'
import type { VolumeDeath } from './volume-options.ts'

/** Counts of blocks, except for `flushes`, and `errors` returned by a healthy owner. */
export type DiskCounts = Record<
  'writes' | 'flushes' | 'reads' | 'errors' | BlockFinding['kind'],
  number
>

export interface VolumeKill {
  readonly how: VolumeDeath
  /** True if a failed machine also led the shared state. */
  readonly ledPrimary: boolean
  /** The workload's longest wait, up to when all replicas were in sync again. */
  readonly waitMs: number
}

/** The result of `drill volume`, which stops at the first violated guarantee. */
export interface VolumeReport extends Readonly<DiskCounts> {
  readonly ok: boolean
  readonly engine?: EngineName
  readonly seed: number
  readonly ttlMs: number
  readonly slowMs: number
  readonly kills: readonly VolumeKill[]
  /** The guarantee that was violated, if any. */
  readonly problem?: string
}

export function describeVolume(report: VolumeReport): readonly string[] {
  const { ok, kills, writes, flushes, reads, problem = '' } = report
  const row = (name: string, ...cells: readonly string[]): string =>
    name.padEnd(12) + cells.map((cell) => cell.padStart(14)).join('')
  const kinds = [...Map.groupBy(kills, ({ how }) => how)].map(([how, same]) => {
    const waits = same.map(({ waitMs }) => waitMs)
    return row(how, `${same.length}`, `${medianOf(waits)} ms`, `${Math.max(...waits)} ms`)
  })
  return [
    row('failure', 'times', 'median wait', 'longest wait'),
    ...kinds,
    report.engine === 'ceph'
      ? `the lease lasts ${report.ttlMs} ms; the volume is on Ceph`
      : `the lease lasts ${report.ttlMs} ms; a silent replica is dropped after ${report.slowMs} ms`,
    `${writes} blocks written, ${flushes} flushes, ${reads} blocks read and checked`,
    ok
      ? 'ok: nothing is missing, no stale replica was read, and no healthy owner returned an error'
      : `FAILED with --seed ${report.seed}: ${problem}`,
  ]
}
