import type { BlockFinding } from '../core/block-ledger.ts'
import { medianOf } from './report.ts'
import type { VolumeDeath } from './volume-options.ts'

/** Blocks, but for `flushes`, and for `errors` that the user saw while its owner lived. */
export type DiskCounts = Record<
  'writes' | 'flushes' | 'reads' | 'errors' | BlockFinding['kind'],
  number
>

export interface VolumeKill {
  readonly how: VolumeDeath
  /** A machine that died led the shared state too. */
  readonly ledPrimary: boolean
  /** The longest that the user waited, until all copies were in sync again. */
  readonly waitMs: number
}

/** What a drill of a volume found. It ends at the first promise that is broken. */
export interface VolumeReport extends Readonly<DiskCounts> {
  readonly ok: boolean
  readonly seed: number
  readonly ttlMs: number
  readonly slowMs: number
  readonly kills: readonly VolumeKill[]
  /** The promise that was broken; absent if none was. */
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
    row('death', 'times', 'median wait', 'longest wait'),
    ...kinds,
    `the lease lasts ${report.ttlMs} ms; a silent copy is left behind after ${report.slowMs} ms`,
    `${writes} blocks written, ${flushes} flushes, ${reads} blocks read and checked`,
    ok
      ? 'ok: nothing is missing, no stale copy was read, and no living owner answered with an error'
      : `FAILED with --seed ${report.seed}: ${problem}`,
  ]
}
